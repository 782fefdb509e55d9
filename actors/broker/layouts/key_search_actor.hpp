#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "actors/broker/context/broker_peers_actor.hpp"
#include "actors/broker/layouts/search_lines.hpp"
#include "actors/broker/protocol/send_responder_actor.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

/// Where the keys of a batch can be.
struct key_places {
  std::vector<broker_name> homes; ///< one for each message
  std::set<broker_name> others;   ///< the topic's other brokers, without retired ones
  bool can_be_anywhere = false;   ///< so a home's referrals are not complete
  std::int64_t layout_version = 0;
};

/// Before a broker stores a deduplication key, it asks the key's home, and then the brokers to
/// which that refers. The home logs a referral to it in the same step. So of two brokers with the
/// same key, at least one asks the other. If both still search, the one with the lower name goes
/// first (decision 0050). It runs in the broker's actor.
class key_search {
public:
  using time_point = caf::actor_clock::time_point;
  /// `found` lists each message. `problem`: why the whole batch is refused. Call `end` when the log
  /// has responded for those that are stored here.
  using on_result = std::function<void(const send_receipt& found, const caf::error& problem,
                                       const std::function<void()>& end)>;

  struct ports {
    /// Admits the send before it returns.
    std::function<void(local_send&, const send_responder&)> store;
    /// The layout may be outdated.
    std::function<void(const topic_name&)> compare;
    std::function<void(std::chrono::milliseconds, std::function<void()>)> call_later;
  };

  key_search(const broker_context& broker, broker_peers& peers, ports parts)
      : broker_(broker), peers_(peers), ports_(std::move(parts)) {}

  /// Whether a send would overtake one that waits.
  bool is_busy(const send_batch& batch) const {
    return lines_.contains({batch.topic, batch.queue});
  }
  /// A message fails if a broker that can have its key has not responded by `until`.
  void find(const local_send& batch, key_places places, time_point until, on_result then);
  /// Responds to the search of another broker.
  void serve(local_send lookup, caf::typed_response_promise<send_receipt> to);

private:
  using numbers = std::vector<std::size_t>;
  enum class asked_as : std::uint8_t { home, referred, any };

  struct search {
    local_send batch;
    key_places places;
    time_point until;
    on_result then;
    std::vector<std::uint64_t> hashes{};
    /// For each message whose home has not responded yet: who else must be asked then.
    std::map<std::size_t, std::set<broker_name>> rivals{};
    /// Each request that finds a copy counts a repeat, so only one for a broker and message is
    /// open. True: it must be repeated if it finds none.
    std::map<std::pair<broker_name, std::size_t>, bool> asked{};
    std::size_t open = 0; ///< requests
    bool is_storing = false;
    send_receipt found{};
    caf::error problem{};

    bool is_done() const { return open == 0; }
  };
  using search_ptr = std::shared_ptr<search>;

  struct lookup_part {
    search_ptr of;
    broker_name broker;
    numbers messages;
    asked_as role = asked_as::home;
  };

  struct attempt {
    search_ptr of;
    std::size_t number = 0;
  };

  void ask(lookup_part wanted);
  void send(const lookup_part& wanted);
  void take_response(const lookup_part& asked, const caf::expected<send_receipt>& response);
  /// False: the request is repeated.
  bool take_failure(const lookup_part& asked, const caf::error& why);
  void follow_referrals(const lookup_part& asked, const send_receipt* response);
  void count_ended(const search_ptr& one);
  /// Error: system_busy, if an attempt here goes first.
  caf::error yield_to(const broker_name& searcher, const std::vector<std::uint64_t>& hashes);

  const broker_context& broker_;
  broker_peers& peers_;
  ports ports_;
  search_lines<local_queue, search> lines_;
  // By the hash of topic and key. A collision costs only a request or a wait.
  std::multimap<std::uint64_t, attempt> attempts_;      ///< until the log has responded
  std::multimap<std::uint64_t, broker_name> searchers_; ///< whose referrals are not logged yet
};

} // namespace cafmq

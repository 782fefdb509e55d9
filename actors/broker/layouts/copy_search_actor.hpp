#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "actors/broker/context/broker_peers_actor.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

/// Asks other brokers for the first copies of messages, after a change of a topic's brokers has
/// given those a new home (decision 0050). The searches of a topic run side by side, and end in
/// their order, so that sends keep theirs. It runs in the broker's actor.
class copy_search {
public:
  using time_point = caf::actor_clock::time_point;
  using later = std::function<void(std::chrono::milliseconds, std::function<void()>)>;
  /// `found` lists each message. `problem`: why those that are not settled may have a copy.
  using on_result = std::function<void(const send_receipt& found, const caf::error& problem)>;

  copy_search(const broker_context& broker, broker_peers& peers, later call_later)
      : broker_(broker), peers_(peers), call_later_(std::move(call_later)) {}

  /// Whether another broker has a copy of this message, or has stored or refused it.
  static bool is_settled(const stored_message& found);
  /// Whether a send would overtake one that waits.
  bool is_busy(const topic_name& topic) const { return lines_.contains(topic); }
  /// For deduplication keys: each of `brokers` must respond by `until`.
  void find_keys(const local_send& batch, std::set<broker_name> brokers, time_point until,
                 on_result then);

  /// Whether the ids of the topic have chosen among other brokers lately, or may have.
  bool may_be_retry_from_elsewhere(const local_send& batch);
  /// For such a send. A broker that does not respond soon is left out. After a change that this
  /// one has seen, that needs the name server to miss its master, too.
  void find_retries(const local_send& batch, on_result then);
  /// Another broker looks for these messages. An attempt that waits here fails, or both would be
  /// stored.
  void yield_to(const send_batch& searched);
  /// Responds to a `master_probe`.
  void list_masters(const topic_name& topic, caf::typed_response_promise<send_receipt> to);
  /// Sends go to other brokers now, without this one seeing that.
  void forget_routes();
  void forget(const topic_name& topic, bool is_deleted);

private:
  struct search {
    send_batch request;
    on_result then;
    std::optional<time_point> until; ///< nullopt: it need not be complete
    std::set<broker_name> open{};
    bool is_done = false;
    send_receipt found{};
    caf::error problem{};
  };
  using search_ptr = std::shared_ptr<search>;

  struct id_route {
    std::optional<std::int64_t> fingerprint = 0; ///< nullopt: it is forgotten
    time_point searched_until{};
    bool has_changed = false;                      ///< else this broker has seen no earlier choice
    std::optional<std::set<broker_name>> others{}; ///< nullopt: not looked up yet
  };

  search_ptr begin(const local_send& batch, std::optional<time_point> until, on_result then);
  void await_masters(const search_ptr& one, time_point until);
  void ask_all(const search_ptr& one, std::set<broker_name> brokers);
  void ask(const search_ptr& one, const broker_name& broker);
  void take_failure(const search_ptr& one, const broker_name& broker, const caf::error& why);
  void leave_out(const topic_name& topic, const broker_name& broker);
  void finish(const search_ptr& one);

  const broker_context& broker_;
  broker_peers& peers_;
  later call_later_;
  std::map<topic_name, std::deque<search_ptr>> lines_; ///< none is empty
  std::map<topic_name, id_route> routes_;
};

} // namespace cafmq

#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "actors/broker/context/broker_peers_actor.hpp"
#include "actors/broker/layouts/search_lines.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

/// Asks the other brokers for earlier attempts of a gRPC send, after the proxies have changed the
/// brokers among which an id chooses (decision 0050). It runs in the broker's actor.
class retry_search {
public:
  using time_point = caf::actor_clock::time_point;
  using later = std::function<void(std::chrono::milliseconds, std::function<void()>)>;
  /// `found` lists each message. `problem`: why those that are not settled may have a copy.
  using on_result = std::function<void(const send_receipt& found, const caf::error& problem)>;

  retry_search(const broker_context& broker, broker_peers& peers, later call_later)
      : broker_(broker), peers_(peers), call_later_(std::move(call_later)) {}

  /// Whether a send would overtake one that waits.
  bool is_busy(const topic_name& topic) const { return lines_.contains(topic); }
  /// Whether the ids of the topic have chosen among other brokers lately, or may have.
  bool may_be_retry_from_elsewhere(const send_batch& batch);
  /// For such a send. A broker that does not respond is left out if the name server misses its
  /// master, too.
  void find(const local_send& batch, on_result then);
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
    std::set<broker_name> open{};
    bool has_ended = false;
    send_receipt found{};
    caf::error problem{};

    bool is_done() const { return has_ended; }
  };
  using search_ptr = std::shared_ptr<search>;

  struct id_route {
    std::optional<std::int64_t> fingerprint = 0; ///< nullopt: it is forgotten
    time_point searched_until{};
    std::optional<std::set<broker_name>> others{}; ///< nullopt: not looked up yet
    /// Who has searched here, and when. A name server that has missed a change may not list them.
    std::map<broker_name, time_point> searchers{};
  };

  id_route& route_of(const send_batch& batch);
  void await_masters(const search_ptr& one, time_point until);
  void ask_all(const search_ptr& one, std::set<broker_name> brokers);
  void ask(const search_ptr& one, const broker_name& broker);
  void leave_out(const topic_name& topic, const broker_name& broker);
  void finish(const search_ptr& one);

  const broker_context& broker_;
  broker_peers& peers_;
  later call_later_;
  search_lines<topic_name, search> lines_;
  std::map<topic_name, id_route> routes_;
};

} // namespace cafmq

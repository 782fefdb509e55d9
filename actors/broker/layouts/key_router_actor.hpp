#pragma once

#include <caf/typed_response_promise.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "actors/broker/layouts/forwarded_halves.hpp"
#include "actors/broker/layouts/key_search_actor.hpp"
#include "actors/broker/layouts/layout_coordinator_actor.hpp"
#include "actors/broker/layouts/retry_search_actor.hpp"
#include "messages/codec/layout_json.hpp"
#include "messages/topic_route.hpp"

namespace cafmq {

/// The layout by which a topic's sends are placed now.
struct layout_in_force {
  caf::error problem{};
  bool may_pass = false; ///< the problem, within milliseconds
  // Null with a problem, and where the topic has no layout.
  const layout_record* record = nullptr;
  const std::vector<queue_route>* queues = nullptr;
  std::int64_t fingerprint = 0;
  bool has_site_moved = false; ///< and the record does not account for that yet
};

/// Stores a send that other brokers may have stored before, once they have said that they have not.
/// A half message goes to the home of its key, so that other sends find it (decision 0050).
/// The `charge` of the sends limits how many there are. It runs in the broker's actor.
class key_router {
public:
  using promise = caf::typed_response_promise<send_receipt>;

  struct ports {
    std::function<layout_in_force(const topic_name&)> layout;
    /// Admits the send before it returns.
    std::function<void(local_send&, const send_responder&)> store;
    /// The layout may be outdated.
    std::function<void(const topic_name&)> compare;
    retry_search::later call_later;
  };

  key_router(const broker_context& broker, broker_peers& peers, ports parts)
      : broker_(broker), peers_(peers), ports_(std::move(parts)),
        retries_(broker, peers, ports_.call_later),
        keys_(broker, peers, {ports_.store, ports_.compare, ports_.call_later}) {}

  /// False: the send can be stored here at once.
  bool is_needed(const local_send& batch);
  void add(local_send batch, promise to);

  retry_search& retries() { return retries_; }
  forwarded_halves& halves() { return halves_; }

private:
  struct open_send;
  /// Messages of a send that go the same way.
  struct part {
    std::shared_ptr<open_send> of;
    std::vector<std::size_t> numbers;
    bool is_in_doubt = false; ///< another broker may have stored them
  };

  void route(const part& some);
  void route_later(const part& some, const caf::error& why);
  void forward(part some, const queue_route& home, std::int64_t version);
  void search_and_store(const part& some, const layout_in_force& layout);
  /// Ends those that another broker has settled, and returns the others.
  part take_found(const part& some, const send_receipt& found);
  void store(const part& some, const std::function<void()>& then = {});
  void settle(const part& some, const caf::expected<send_receipt>& result);
  void fail(const part& some, const caf::error& why);
  static void count_ended(const part& some);

  const broker_context& broker_;
  broker_peers& peers_;
  ports ports_;
  retry_search retries_;
  key_search keys_;
  forwarded_halves halves_;
};

} // namespace cafmq

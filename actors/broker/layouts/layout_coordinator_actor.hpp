#pragma once

#include <caf/result.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "actors/broker/context/broker_peers_actor.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/broker/protocol/send_responder_actor.hpp"
#include "actors/broker/shared/load.hpp"
#include "messages/local_decisions.hpp"
#include "messages/local_send.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace layouts {
struct coordinator_state;
}

/// A reminder that the broker passes to `layout_coordinator::take_reminder`.
struct layout_reminder {
  std::uint64_t number = 0;
};

struct layout_ports {
  using on_done = std::function<void(const caf::error&)>;

  /// Whether the routes show the topic as writable here.
  std::function<bool(const topic_config&)> is_writable;
  /// Whether a drain has left nothing of the topic here.
  std::function<bool(const topic_name&)> is_drained;
  /// Grows with each move of the site.
  std::function<std::int64_t()> site_generation;
  /// Stores the text of a `layout_record` with the topic.
  std::function<void(const topic_name&, std::string, const on_done&)> save;
  /// Waits until the replicas have what is stored.
  std::function<void(const on_done&)> confirm;
  /// Also ends the pulls that wait, because they know no barrier.
  std::function<void(const topic_name&)> revoke_reads;
  /// Admits a send that has waited.
  std::function<void(local_send&, const send_responder&)> store;
  /// As `lane_coordinator::holders_of`.
  std::function<std::vector<get_unfinished>(const get_unfinished&)> holders_of;
  /// As `broadcast_tracker::first_unfinished`.
  std::function<queue_offset(const group_name&, const client_id&, const local_queue&)>
    first_unfinished;
  std::function<void(std::chrono::milliseconds, layout_reminder)> remind;
  commit_log_handle commit_log;
  std::shared_ptr<broker_counters> counters;
};

/// Keeps the order of message groups while the queues of a topic change (decision 0031): it
/// agrees on layouts with the other masters, and says what a barrier waits for. It runs in the
/// broker's actor.
class layout_coordinator {
public:
  layout_coordinator(const broker_context& broker, broker_peers& peers, layout_ports ports);
  layout_coordinator(const layout_coordinator&) = delete;
  layout_coordinator& operator=(const layout_coordinator&) = delete;
  ~layout_coordinator();

  /// The topic was created, changed or deleted here.
  void refresh(const topic_name& name);
  /// Call it on each tick.
  void tend();
  void take_reminder(const layout_reminder& due);

  /// Null: it has no layout here.
  const layout_record* record_of(const topic_name& name) const;
  /// Null also while one of the topic's brokers cannot keep a layout.
  const layout_record* record_in_force(const topic_name& name) const;
  /// Whether the other brokers have adopted this one's present share of each topic.
  void check_settled(const std::function<void(bool)>& then);
  /// Checks the layout that the sender has used, or sets the queue by `key_hash`. A layout error if
  /// the send cannot be stored here at once. Pre: its topic is open.
  caf::error place(local_send& batch);
  /// A layout error if other brokers must store messages of the send, may have stored them, or
  /// search for them.
  caf::error check_peers(local_send& batch);
  /// Responds to a send that has got such an error, and has its `charge`.
  void defer(local_send batch, caf::typed_response_promise<send_receipt> promise,
             const caf::error& why);

  /// Responds to a `master_probe`.
  void list_masters(const topic_name& topic, caf::typed_response_promise<send_receipt> to);
  /// nullopt: these decisions are not about a half message that went to the home of its key.
  std::optional<caf::result<transactions_ended>> forward(const local_decisions& request);

  caf::result<layout_report> report(const get_layout& request);
  caf::result<unfinished_messages> check(const check_barrier& request);

private:
  std::unique_ptr<layouts::coordinator_state> state_;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::layout_reminder)

#pragma once

#include <functional>
#include <vector>

#include "actors/broker/deferred/due_batches.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace caf {
class event_based_actor;
}

namespace cafmq::delivering {

/// A reminder to itself: a batch was refused, and is tried again. Who delivers hands it to
/// `deliver_again`.
struct refused_delivery {
  deliver_due due;
  std::function<void()> then;
  log_position waited_at{};
};

/// Brings batches to their queues, and calls `then` when all of them are stored. A broker that
/// takes none now is asked again; what it would refuse for ever is told of in the log. `type` is
/// what they count as.
void deliver(caf::event_based_actor* self, const local_broker_handle& broker, message_type type,
             std::vector<due_batch> batches, const std::function<void()>& then);
/// Drops the batch if its topic was deleted meanwhile.
void deliver_again(caf::event_based_actor* self, const local_broker_handle& broker,
                   const refused_delivery& refused, const topic_deletions& deletions);

} // namespace cafmq::delivering

CAFMQ_LOCAL_MESSAGE(cafmq::delivering::refused_delivery)

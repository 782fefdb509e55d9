#pragma once

#include "messages/group_settings.hpp"
#include "messages/producing.hpp"

namespace cafmq {

/// A draining broker to its target: timers, retries or dead letters that it has accepted. Response:
/// `send_receipt`.
struct adopt_messages {
  send_batch batch;
};
CAFMQ_WIRE(adopt_messages)

/// Likewise a group, unless the target has it. Response: `group_updated`.
struct adopt_group {
  group_name group;
  group_settings settings;
};
CAFMQ_WIRE(adopt_group)

} // namespace cafmq

#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace cafmq {

/// To the metadata store, for a light group. Response: `offsets_committed`. Error: system_busy, if
/// all light groups together would have more than `offsets_max`.
struct save_light_offsets {
  save_offsets offsets;
  std::size_t offsets_max = 0;
};

/// To the metadata store, for a group without an actor. Response: `committed_offsets`.
struct look_up_offsets {
  group_name group;
  std::vector<local_queue> queues;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::save_light_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::look_up_offsets)

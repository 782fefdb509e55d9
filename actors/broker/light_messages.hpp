#pragma once

#include "messages/handles.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// To the metadata store, for a light group. Response: `offsets_committed`. Error: system_busy, if
/// all light groups together would have more than `offsets_max`.
struct save_light_offsets {
  save_offsets offsets;
  std::size_t offsets_max = 0;
};

using light_offsets_handle = typed_handle<offsets_committed(save_light_offsets)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::save_light_offsets)

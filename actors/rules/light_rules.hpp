#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/errors.hpp"
#include "messages/message.hpp"

namespace cafmq {

// Light message queues (RocketMQ: LmqDispatch.java). A message names them in one property, and the
// master adds its offset in each as another. Both are lists with commas.

inline constexpr std::string_view light_names_property = "INNER_MULTI_DISPATCH";
inline constexpr std::string_view light_offsets_property = "INNER_MULTI_QUEUE_OFFSET";

inline constexpr std::size_t light_name_bytes_max = 255;
inline constexpr std::size_t light_names_per_message_max = 256;

/// Whether it begins like the name of a light queue or group. `%LMQ%$A$B` is a lite topic.
bool has_light_prefix(std::string_view name);
/// Whether it is also valid. MQTT's topics and client ids can have any printable character.
bool is_light_name(std::string_view name);

/// Stands for all light queues between the broker's actors.
local_queue all_light_queues();

/// Identifies a light queue, so that its memory does not depend on its name: half of a SHA-256.
using light_key = std::array<std::uint64_t, 2>;
light_key light_key_of(std::string_view name);
/// Enough where a collision only costs a needless read.
inline std::uint64_t light_tag(const light_key& key) { return key[0]; }

/// All items of one of the two lists, also empty ones.
std::vector<std::string_view> light_list(std::string_view list);
/// Whether this value of `light_names_property` has an item with the prefix.
bool names_light_queue(std::string_view names);
/// False for topics whose messages are not delivered yet, or not for the first time.
bool feeds_light_queues(std::string_view topic);

/// The names must be valid, and leave room for their offsets. Error: message_illegal.
caf::error check_light_names(std::string_view topic, std::string_view properties);

/// A sender derives the ids of a batch from the sizes of its messages, so these must not change.
/// This adds a placeholder for the offsets, if the message names light queues and has room.
void reserve_light_offsets(std::string& properties);

} // namespace cafmq

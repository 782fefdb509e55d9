#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "messages/group_settings.hpp"
#include "messages/lite.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// Of a parent topic, in minutes (RocketMQ: TopicAttributes.java).
inline constexpr const char* lite_expiration_attribute = "lite.topic.expiration";

bool is_lite_name(std::string_view name);
/// Error: invalid_parameter.
caf::error check_lite_name(std::string_view name);
/// Errors: invalid_parameter; system_busy, for too many names.
caf::error check_lite_sync(const sync_lite_topics& request);

/// Empty: it is not a lite group.
topic_name lite_parent_of(const group_settings& group);
bool has_exclusive_lite_topics(const group_settings& group);
/// Lite consumers need a group that is bound to their topic, which must have the type LITE.
/// `known`: null for a group that does not exist. Error: invalid_parameter.
caf::error check_lite_group(const group_name& group, const group_settings* known,
                            const topic_config& topic);
/// For all other consumers. Error: invalid_parameter.
caf::error check_not_lite_group(const group_name& group, const group_settings* known);

/// 0: never. Nothing: the text is not a valid value of the attribute.
std::optional<std::chrono::minutes> parse_lite_expiration(std::string_view text);
std::chrono::minutes lite_expiration_of(const topic_config& topic);

/// The name under which a group's progress in a lite topic is saved. No real topic can have it.
local_queue lite_progress_key(const local_queue& parent, std::string_view name);
/// The lite topic in such a key; nothing for the queue of a real topic.
std::optional<std::string_view> lite_name_in(const local_queue& key);
/// The queue that the offsets under `key` belong to: the parent's, or `key` itself.
local_queue stored_queue_of(const local_queue& key);

} // namespace cafmq

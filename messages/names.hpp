#pragma once

#include <caf/expected.hpp>
#include <string_view>

#include "messages/ids.hpp"

namespace cafmq {

// What topics and groups may be called (RocketMQ: TopicValidator.java, Validators.java).

inline constexpr std::size_t topic_name_bytes_max = 127;
inline constexpr std::size_t retry_topic_name_bytes_max = 255; ///< %RETRY% and %DLQ% topics
inline constexpr std::size_t group_name_bytes_max = 120;

/// errc::invalid_parameter for an empty or too long name, or one with bytes other than letters,
/// digits, `_`, `-`, `%` and `|`.
caf::expected<void> check_name(const topic_name& topic);
caf::expected<void> check_name(const group_name& group);

/// Whether a name is meant by a pattern, in which `*` stands for any text and `?` for one
/// character. The empty pattern means every name.
bool matches(std::string_view name, std::string_view pattern);

/// An attribute of topics that belong to all masters of their cluster: a new one receives them when
/// it joins.
inline constexpr const char* whole_cluster_attribute = "cafmq.wholeCluster";
/// An attribute of topics that were created broker by broker, as RocketMQ's tools do it. Such a
/// topic belongs to the whole cluster if all masters of that time have it.
inline constexpr const char* inferred_scope_attribute = "cafmq.inferredScope";
/// Of a FIFO topic: the broker's `layout_record`. Only the broker changes it.
inline constexpr const char* layout_attribute = "cafmq.layout";

/// Of a static topic: which of its queues this broker has.
inline constexpr const char* static_mapping_attribute = "cafmq.staticMapping";

/// Light message queues have this prefix, and so do the groups that only keep offsets in them.
inline constexpr std::string_view light_prefix = "%LMQ%";

/// `%RETRY%` topics: each has the messages that its group could not do, and gets again.
bool is_retry_topic(const topic_name& topic);
topic_name retry_topic_of(const group_name& group);
/// `%DLQ%` topics: the messages that their group has given up.
bool is_dead_letter_topic(const topic_name& topic);
topic_name dead_letter_topic_of(const group_name& group);

} // namespace cafmq

#pragma once

#include <optional>

#include "messages/group_settings.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/topic.hpp"

// A group starts once, in all its topics and on all brokers (decision 0048).

namespace cafmq {

// Values of `topic_created` for a topic that this broker lacks.
/// The subscription counts for the next topic of that name, here and on other brokers.
inline constexpr wall_time_ms awaited_topic = -1;
/// Another broker has the topic, and has taken the subscription.
inline constexpr wall_time_ms topic_elsewhere = -2;

inline bool lacks_topic(const topic_start& start) { return start.topic_created < 0; }

/// Whether a subscription to a topic that this broker lacks would be new, and has room.
bool may_await(const group_start& start, const topic_name& topic);

/// Null if there is none for this topic, or only one for an earlier topic of its name.
const topic_start* start_in(const group_start& start, const topic_config& topic,
                            bool is_broadcasting = false);

/// Takes the earlier time, and the topics that `own` lacks. False: nothing has changed.
bool merge_start(group_start& own, const group_start& other);

/// False for lanes and lite groups, whose own rules say where they begin and what they hold.
bool starts_by_subscription(const group_settings& settings);

/// From when on the group gets a topic's messages, for a consumer that asks for `from`. nullopt:
/// the group's start does not say.
std::optional<wall_time_ms> start_time(const group_start& start, const topic_name& topic,
                                       consume_from from);

/// The time that answers the query. `start` is null for an unknown group.
std::optional<wall_time_ms> start_time(const group_start* start, const topic_name& topic,
                                       const start_query& query, wall_time_ms now);

} // namespace cafmq

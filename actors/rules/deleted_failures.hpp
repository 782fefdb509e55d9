#pragma once

#include <algorithm>
#include <vector>

#include "messages/group_settings.hpp"

// The deletion of a retry or dead-letter topic makes its group skip all of that topic. The broker
// records it, because the messages that had failed would otherwise seem consumed.

namespace cafmq {

/// In a `skipped_range`: all queues of a topic that was deleted.
inline constexpr queue_id deleted_queues{-1};

inline bool is_deleted_topic(const skipped_range& range) { return range.queue == deleted_queues; }

inline void note_deleted_failures(std::vector<skipped_range>& ranges, const topic_name& topic,
                                  wall_time_ms now) {
  std::erase_if(ranges, [&](const skipped_range& one) { return one.topic == topic; });
  ranges.push_back({topic, deleted_queues, {0}, {INT32_MAX}, now});
}

/// When the group's retry or dead-letter topic was deleted last. 0: never.
inline wall_time_ms failures_deleted_at(const group_settings& settings) {
  wall_time_ms last = 0;
  for (const auto& one : settings.observed.skipped)
    if (is_deleted_topic(one)) last = std::max(last, one.at);
  return last;
}

} // namespace cafmq

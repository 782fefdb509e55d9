#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/admin_types.hpp"
#include "runtime/client/client.hpp"

// Reads of a whole topic for the console. Each call does a bounded amount of work, and no group
// notices it.

namespace cafmq {

/// The order of the messages of a topic.
struct topic_place {
  wall_time_ms stored = INT64_MAX;
  std::string broker{};
  std::int32_t queue = 0;
  std::int64_t offset = 0;

  auto operator<=>(const topic_place&) const = default; // NOLINT(modernize-use-nullptr)
};

struct browse_query {
  topic_name topic;
  /// What to keep of a message; nothing: it does not match.
  std::function<std::optional<std::string>(const received_message&)> select;
  wall_time_ms begin = 0; ///< no message that was stored earlier
  topic_place before{};
  std::string broker{};                ///< empty: all
  std::optional<std::int32_t> queue{}; ///< nothing: all
  std::int64_t first_offset = 0;
  std::size_t count_max = 100;
  // The search ends at the first of these limits.
  std::int64_t examined_max = 200'000;
  std::int64_t bytes_max = std::int64_t{128} << 20;
  std::chrono::milliseconds time_max{3'000};
};

struct browsed_page {
  std::vector<std::string> selected; ///< the newest first
  std::optional<topic_place> next;   ///< as `before`, for older messages; nothing: there are none
  std::int64_t examined = 0;
  std::vector<unreachable_queues> unreachable;
};

/// Failures: topic_not_exist, and those of a pull.
result<browsed_page> browse_topic(const client& link, const browse_query& query);

/// Of the records that can be read on the masters that respond, without replicas and indexes.
struct topic_size {
  std::int64_t bytes = 0;
  bool is_exact = true; ///< else it is estimated from evenly spread samples
};

/// Failures as above.
result<topic_size> measure_topic(const client& link, const topic_name& topic);

} // namespace cafmq

#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "actors/rules/selection_index.hpp"

namespace cafmq {

/// What pop consumers have not finished in a queue.
struct unfinished_pops {
  selected_count hidden{};         ///< a consumer has them, or their backoff lasts
  selected_count visible{};        ///< read, and ready for a delivery
  queue_offset next{};             ///< nothing was delivered from here on
  std::int64_t finished_early = 0; ///< from `next` on, with receipts of a former master
  bool is_rest_retained = false;   ///< a former master may have delivered it, so it does not expire
  queue_offset first_retained{INT64_MAX}; ///< as in `published_queue`

  /// Here the group has passed over the messages of blocked message groups or lite topics.
  offset_span passed{};
  std::shared_ptr<const record_selector> was_passed{};
  std::uint64_t passed_hash = 0; ///< changes with `was_passed`
};

struct published_queue {
  client_id owner{};
  bool is_locked = false;
  queue_offset committed = no_offset;
  queue_offset given{}; ///< behind what was pulled last
  /// Unacknowledged pops outlive their segment, so the queue can begin earlier for this group.
  queue_offset first_retained{INT64_MAX};
  std::optional<unfinished_pops> pops{};
  std::chrono::steady_clock::time_point last_progress{};
};

} // namespace cafmq

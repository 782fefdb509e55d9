#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// Times of delivery are later than this (in 2001). What other programs have written into a unit is
/// the hash of a tag, which is smaller.
inline constexpr std::int64_t timer_due_min = 1'000'000'000'000;

/// The timers before `seen` that are due until `until`.
struct timer_range {
  wall_time_ms until = 0;
  queue_offset seen;

  bool operator==(const timer_range&) const = default;
  bool covers(queue_offset offset, wall_time_ms due) const { return offset < seen && due <= until; }
  bool includes(const timer_range& other) const {
    return other.seen <= seen && other.until <= until;
  }
};

/// How far a broker has delivered messages with a time of their own. It writes this into the log,
/// behind them.
struct timer_mark {
  wall_time_ms until = 0; ///< what was due until then is delivered,
  queue_offset seen;      ///< if it lies before here;
  queue_offset first;     ///< everything before here is
  /// These are delivered, too. `until` has gone back since, with the clock or for an overdue timer.
  std::vector<timer_range> earlier{};
  /// A former master's clock had reached this time, so it may have delivered more than its last
  /// mark said. 0: `until` is later.
  wall_time_ms in_doubt_until = 0;

  bool operator==(const timer_mark&) const = default;
  bool covers(queue_offset offset, wall_time_ms due) const {
    return offset < first || timer_range{until, seen}.covers(offset, due)
           || std::ranges::any_of(earlier,
                                  [&](const auto& one) { return one.covers(offset, due); });
  }
};

/// The body of the mark's record: `until`, `seen` and `first`.
std::string to_text(const timer_mark& mark);
/// The properties of that record, with the other members.
std::string to_properties(const timer_mark& mark);
/// nullopt: the text is not a mark. A malformed property is ignored, which can only repeat timers.
std::optional<timer_mark> read_timer_mark(std::string_view text, std::string_view properties = {});

} // namespace cafmq

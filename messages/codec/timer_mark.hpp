#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "messages/ids.hpp"

namespace cafmq {

/// Times of delivery are later than this (in 2001). What other programs have written into a unit is
/// the hash of a tag, which is smaller.
inline constexpr std::int64_t timer_due_min = 1'000'000'000'000;

/// How far a broker has delivered messages with a time of their own. It writes this into the log,
/// behind them.
struct timer_mark {
  wall_time_ms until = 0; ///< what was due until then is delivered,
  queue_offset seen;      ///< if it lies before here;
  queue_offset first;     ///< everything before here is

  bool operator==(const timer_mark&) const = default;
  bool covers(queue_offset offset, wall_time_ms due) const {
    return offset < first || (offset < seen && due <= until);
  }
};

std::string to_text(const timer_mark& mark);
/// nullopt: the text is not a mark.
std::optional<timer_mark> read_timer_mark(std::string_view text);

} // namespace cafmq

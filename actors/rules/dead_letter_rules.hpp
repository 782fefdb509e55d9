#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "messages/admin/dead_letters.hpp"

// Which dead letters wait, and which an operator has resent or discarded.

namespace cafmq {

/// For one group on one broker. They are written with each change of the group.
inline constexpr std::size_t settled_ranges_max = 10'000;

enum class dead_letter_state : std::uint8_t { waiting, resent, discarded };

dead_letter_state state_in(const dead_letter_queue& queue, queue_offset offset);

/// Of the dead letters that are still stored.
struct dead_letter_totals {
  std::int64_t waiting = 0;
  std::int64_t resent = 0;
  std::int64_t discarded = 0;
};
dead_letter_totals totals_of(const dead_letter_queue& queue);

/// `bounds.max` if none waits.
queue_offset first_waiting(const dead_letter_queue& queue);

/// Adds the parts of the ranges that lie in this queue, from `from` on, and are in no range yet.
void add_ranges(dead_letter_queue& queue, std::span<const settled_range> added, queue_offset from);

/// Settles the waiting dead letters in the ranges, and moves `passed` to the first one that still
/// waits. Returns how many it has settled. False in `fits`: there are too many ranges now.
struct settlement {
  std::int64_t count = 0;
  bool fits = true;
};
settlement settle_ranges(std::span<dead_letter_queue> queues, std::span<const settled_range> added);

} // namespace cafmq

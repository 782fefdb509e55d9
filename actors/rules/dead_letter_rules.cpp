#include "actors/rules/dead_letter_rules.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <vector>

namespace cafmq {

dead_letter_state state_in(const dead_letter_queue& queue, queue_offset offset) {
  const auto found = std::ranges::upper_bound(queue.settled, offset, {}, &settled_range::end);
  if (found != queue.settled.end() && found->from <= offset)
    return found->is_discarded ? dead_letter_state::discarded : dead_letter_state::resent;
  return offset < queue.passed ? dead_letter_state::resent : dead_letter_state::waiting;
}

dead_letter_totals totals_of(const dead_letter_queue& queue) {
  const auto& bounds = queue.bounds;
  const auto first = std::max(queue.passed, bounds.min);
  const auto size_from = [&](const settled_range& range, queue_offset from) {
    return std::max<std::int64_t>(std::min(range.end, bounds.max) - std::max(range.from, from), 0);
  };
  dead_letter_totals result{.waiting = std::max<std::int64_t>(bounds.max - first, 0)};
  for (const auto& range : queue.settled) {
    result.waiting -= size_from(range, first);
    if (range.is_discarded) result.discarded += size_from(range, bounds.min);
  }
  result.resent = bounds.max - bounds.min - result.waiting - result.discarded;
  return result;
}

queue_offset first_waiting(const dead_letter_queue& queue) {
  auto first = std::max(queue.passed, queue.bounds.min);
  for (const auto& range : queue.settled)
    if (range.from <= first) first = std::max(first, range.end);
  return std::min(first, queue.bounds.max);
}

void add_ranges(dead_letter_queue& queue, std::span<const settled_range> added, queue_offset from) {
  std::map<queue_offset, settled_range> by_end;
  for (const auto& one : queue.settled)
    by_end.emplace(one.end, one);
  for (auto rest : added) {
    if (rest.queue != queue.queue) continue;
    rest.from = std::max({rest.from, from, queue.bounds.min});
    rest.end = std::min(rest.end, queue.bounds.max);
    for (auto next = by_end.upper_bound(rest.from); rest.from < rest.end; ++next) {
      auto gap = rest;
      if (next != by_end.end()) gap.end = std::min(gap.end, next->second.from);
      if (gap.from < gap.end) by_end.emplace(gap.end, gap);
      if (next == by_end.end()) break;
      rest.from = next->first;
    }
  }
  auto& merged = queue.settled;
  merged.clear();
  for (const auto& [end, one] : by_end)
    if (!merged.empty() && merged.back().end == one.from
        && merged.back().is_discarded == one.is_discarded)
      merged.back().end = end;
    else
      merged.push_back(one);
}

settlement settle_ranges(std::span<dead_letter_queue> queues,
                         std::span<const settled_range> added) {
  const auto is_within_limit = [&] {
    std::size_t count = 0;
    for (const auto& queue : queues)
      count += queue.settled.size();
    return count <= settled_ranges_max;
  };
  settlement result;
  for (auto& queue : queues) {
    result.count += totals_of(queue).waiting;
    add_ranges(queue, added, queue.passed);
    result.count -= totals_of(queue).waiting;
    queue.passed = std::max(queue.passed, first_waiting(queue));
  }
  // The offset says the same, but it is saved a moment later. So these stay while there is room.
  if (!is_within_limit())
    for (auto& queue : queues)
      std::erase_if(queue.settled, [&](const settled_range& one) {
        return !one.is_discarded && one.end <= queue.passed;
      });
  result.fits = is_within_limit();
  return result;
}

} // namespace cafmq

#pragma once

#include <cstddef>
#include <optional>

namespace cafmq {

/// How many entries of a table the main loop or the writer visits in memory while sends wait: about
/// a millisecond of work. A larger table is visited in slices, or as a snapshot on another thread.
inline constexpr std::size_t entries_per_step = 500;

/// Visits that many entries of a sorted map, and returns where the next slice begins. nullopt
/// stands for the end.
template <class Key>
std::optional<Key> visit_slice(const auto& map, const std::optional<Key>& from, const auto& visit) {
  auto next = from ? map.lower_bound(*from) : map.end();
  for (std::size_t i = 0; i < entries_per_step && next != map.end(); ++i, ++next)
    visit(*next);
  return next == map.end() ? std::nullopt : std::optional{next->first};
}

} // namespace cafmq

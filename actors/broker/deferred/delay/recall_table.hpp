#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/codec/timer_mark.hpp"

namespace cafmq {

/// The names of recalled timers, until they would have been due. A change of role builds or frees
/// a million entries, so this hash table uses open addressing and no allocation per entry.
class recall_table {
public:
  /// The latest time of a name counts. Pre: `due` is positive.
  void add(std::string_view name, wall_time_ms due, queue_offset at = {});
  /// Whether a recall of this name lies at or behind `from`.
  bool contains(std::string_view name, queue_offset from = {}) const;
  /// Removes those that were due by then.
  void expire(wall_time_ms until);

private:
  static constexpr wall_time_ms unused = 0, expired = -1;
  static constexpr std::size_t slots_min = 16;

  struct slot {
    wall_time_ms due = unused;
    std::size_t name_begin = 0;
    std::uint32_t name_size = 0;
    std::uint32_t hash = 0;
    queue_offset last{};
  };

  /// The first slot of a probe sequence that is unused, or has a wanted entry with this hash.
  template <class IsWanted>
  std::size_t probe(std::uint32_t hash, IsWanted is_wanted) const;
  std::size_t find(std::string_view name, std::uint32_t hash) const;
  void rehash();

  std::vector<slot> slots_; ///< none, or a power of two
  std::string names_;
  std::vector<std::pair<wall_time_ms, std::uint32_t>> expiries_; ///< a heap of times and hashes
  std::size_t size_ = 0;
  std::size_t expired_ = 0; ///< slots
};

} // namespace cafmq

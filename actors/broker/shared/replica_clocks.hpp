#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "messages/ids.hpp"

namespace cafmq {

/// What the clocks of the other replicas show, so that one wrong clock deletes nothing early.
///
/// Their readings are kept relative to the monotonic clock. They therefore stay valid when this
/// machine's wall clock jumps, and while a replica is away. One thread calls `note`; any may read.
class replica_clocks {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Clocks that differ by no more than this agree.
  static constexpr wall_time_ms tolerance_ms = 60'000;

  /// The wall clock of another replica has shown `wall` at `now`.
  void note(std::int64_t replica, wall_time_ms wall, time_point now);

  /// Another clock agrees with this machine's time `own`.
  void note_agreement(wall_time_ms own, time_point now);

  /// This machine's time `own`, unless a majority of the replicas contradicts it: then theirs.
  /// A jump of `own` since the last agreement does not count.
  wall_time_ms corrected(wall_time_ms own, time_point now) const;

  /// The time of new records. While either of two clocks may be the wrong one it is the later, so
  /// that they expire early by neither.
  wall_time_ms store_time(wall_time_ms own, time_point now) const;

  /// A time that a second clock has reached, too, for deletions. It is nullopt while no other clock
  /// is known, or only one that disagrees: either of the two may be wrong.
  std::optional<wall_time_ms> confirmed(wall_time_ms own, time_point now) const;

private:
  std::map<std::int64_t, wall_time_ms> leads_; ///< over the monotonic clock, by replica
  /// The median of all clocks is this machine's, clamped to these two leads.
  std::atomic<wall_time_ms> low_{0}, high_{0};
  static constexpr wall_time_ms never = INT64_MIN;
  std::atomic<wall_time_ms> agreed_{never}; ///< this machine's lead at the last agreement
  std::atomic<std::size_t> count_{0};       ///< of `leads_`; written last
};

} // namespace cafmq

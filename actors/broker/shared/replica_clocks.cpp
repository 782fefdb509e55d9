#include "actors/broker/shared/replica_clocks.hpp"

#include <algorithm>
#include <vector>

namespace cafmq {

namespace {

wall_time_ms milliseconds_of(replica_clocks::time_point time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

} // namespace

void replica_clocks::note(std::int64_t replica, wall_time_ms wall, time_point now) {
  leads_[replica] = wall - milliseconds_of(now);
  std::vector<wall_time_ms> sorted;
  sorted.reserve(leads_.size());
  for (const auto& one : leads_)
    sorted.push_back(one.second);
  std::ranges::sort(sorted);
  const auto outer = std::max<std::size_t>(sorted.size() / 2, 1);
  low_ = sorted[outer - 1];
  high_ = sorted[sorted.size() - outer];
  count_ = sorted.size();
}

void replica_clocks::note_agreement(wall_time_ms own, time_point now) {
  agreed_ = own - milliseconds_of(now);
}

wall_time_ms replica_clocks::corrected(wall_time_ms own, time_point now) const {
  if (const wall_time_ms lead = agreed_;
      lead != never && std::abs(own - milliseconds_of(now) - lead) > tolerance_ms)
    own = lead + milliseconds_of(now);
  if (count_ < 2) return own;
  if (const auto low = low_ + milliseconds_of(now); own < low - tolerance_ms) return low;
  if (const auto high = high_ + milliseconds_of(now); own > high + tolerance_ms) return high;
  return own;
}

wall_time_ms replica_clocks::store_time(wall_time_ms own, time_point now) const {
  own = corrected(own, now);
  if (count_ != 1) return own;
  const auto other = high_ + milliseconds_of(now);
  return other > own + tolerance_ms ? other : own;
}

std::optional<wall_time_ms> replica_clocks::confirmed(wall_time_ms own, time_point now) const {
  const std::size_t count = count_;
  const auto high = high_ + milliseconds_of(now);
  if (count == 0 || (count == 1 && std::abs(own - high) > tolerance_ms)) return std::nullopt;
  return std::min(corrected(own, now), high);
}

} // namespace cafmq

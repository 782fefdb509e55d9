#include "actors/support/rate_meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace cafmq {

namespace {

using namespace std::chrono_literals;

constexpr auto remembered = 25h;
/// The length of a period, as a part of its age.
constexpr int parts = 4;

} // namespace

void rate_meter::add(std::int64_t amount, time_point now) {
  if (amount == 0) return;
  total_ += amount;
  if (periods_.empty() || now - periods_.back().first >= 1s) {
    merge_old_periods(now);
    periods_.push_back({now, now});
  }
  auto& newest = periods_.back();
  newest.last = std::max(newest.last, now); // threads may read their clocks in another order
  newest.amount += amount;
}

void rate_meter::merge_old_periods(time_point now) {
  std::size_t kept = 0;
  for (const auto one : periods_) {
    if (now - one.last > remembered) continue;
    if (kept > 0 && one.last - periods_[kept - 1].first < (now - one.last) / parts) {
      periods_[kept - 1].last = one.last;
      periods_[kept - 1].amount += one.amount;
    } else {
      periods_[kept++] = one;
    }
  }
  periods_.resize(kept);
}

void rate_meter::count(std::int64_t total, time_point now) {
  if (!std::exchange(has_counted_, true)) total_ = total;
  add(total - total_, now);
}

std::int64_t rate_meter::in_last(std::chrono::seconds span, time_point now) const {
  const auto begin = now - span;
  std::int64_t sum = 0;
  for (const auto& [first, last, amount] : periods_) {
    if (first > begin) {
      sum += amount;
    } else if (last > begin) {
      const double share = std::chrono::duration<double>{last - begin} / (last - first);
      sum += std::llround(static_cast<double>(amount) * share);
    }
  }
  return sum;
}

message_counts rate_meter::counts(time_point now) const {
  return {in_last(1min, now), in_last(1h, now), in_last(24h, now), total_};
}

} // namespace cafmq

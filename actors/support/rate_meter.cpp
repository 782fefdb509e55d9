#include "actors/support/rate_meter.hpp"

#include <algorithm>

namespace cafmq {

namespace {

using namespace std::chrono_literals;

constexpr auto remembered = 25h;
/// The distance of two moments, as a part of their age.
constexpr int parts = 8;

} // namespace

void rate_meter::count(std::int64_t total, time_point now) {
  total_ = total;
  if (!moments_.empty() && now - moments_.back().when < 1s) return;
  moments_.push_back({now, total});
  while (now - moments_.front().when > remembered)
    moments_.pop_front();
  for (auto one = moments_.begin(); moments_.end() - one > 2;) {
    const bool is_dense = (one + 2)->when - one->when < (now - one->when) / parts;
    one = is_dense ? moments_.erase(one + 1) - 1 : one + 1;
  }
}

std::int64_t rate_meter::in_last(std::chrono::seconds span, time_point now) const {
  if (moments_.empty()) return 0;
  const auto after =
    std::ranges::find_if(moments_, [&](const moment& one) { return one.when > now - span; });
  return total_ - (after == moments_.begin() ? *after : *(after - 1)).total;
}

message_counts rate_meter::counts(time_point now) const {
  return {in_last(1min, now), in_last(1h, now), in_last(24h, now), total_};
}

} // namespace cafmq

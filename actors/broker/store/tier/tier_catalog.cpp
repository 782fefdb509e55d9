#include "actors/broker/store/tier/tier_catalog.hpp"

#include <algorithm>
#include <numeric>

#include "actors/broker/store/tier/tier_health.hpp"

namespace cafmq {

tier_state::tier_state() : health_(std::make_shared<tier_health>()) {}

queue_offset tier_queue::next_present(queue_offset from) const {
  from = std::max(from, first);
  if (const auto next = std::ranges::upper_bound(gaps, from, {}, &gap::end);
      next != gaps.end() && next->begin <= from)
    from = next->end;
  return from < end ? from : queue_offset{INT64_MAX};
}

const tier_queue* tier_catalog::find(const local_queue& queue) const {
  const auto found = std::ranges::lower_bound(queues, queue, {}, &tier_queue::queue);
  return found != queues.end() && found->queue == queue ? &*found : nullptr;
}

std::span<const tier_range> tier_catalog::ranges_of(log_position first, log_position last) const {
  const auto from = std::ranges::upper_bound(ranges, first, {}, &tier_range::end);
  return {from, std::ranges::upper_bound(from, ranges.end(), last, {}, &tier_range::begin)};
}

std::int64_t tier_catalog::bytes() const {
  std::int64_t sum = 0;
  for (const auto& one : ranges)
    sum += std::accumulate(one.object_bytes.begin(), one.object_bytes.end(), one.index_bytes);
  return sum;
}

std::int64_t tier_catalog::objects() const {
  std::int64_t sum = 0;
  for (const auto& one : ranges)
    sum += 1 + std::ssize(one.object_bytes) - std::ranges::count(one.object_bytes, 0);
  return sum;
}

} // namespace cafmq

#include "actors/client/consumer/shared_batch.hpp"

#include <limits>

#include "messages/batch_messages.hpp"

namespace cafmq {

std::vector<failed_place> places_of(const std::vector<queue_offset>& failed) {
  std::vector<failed_place> places;
  places.reserve(failed.size());
  for (const auto offset : failed)
    places.push_back({offset});
  return places;
}

batch_part shared_batch::claim(std::int32_t count_max) {
  if (batch_.in_order) count_max = std::numeric_limits<std::int32_t>::max();
  auto begin = next_.load(std::memory_order_relaxed);
  for (;;) {
    auto part = front_of(batch_.records, {begin, batch_.end, 0}, count_max);
    if (part.empty() || next_.compare_exchange_weak(begin, part.end, std::memory_order_relaxed))
      return part;
  }
}

batch_part shared_batch::close() {
  return {next_.exchange(batch_.end, std::memory_order_relaxed), batch_.end, 0};
}

shared_batch_ptr work_line::front() {
  while (!batches_.empty() && !batches_.front()->has_more())
    batches_.pop_front();
  return batches_.empty() ? nullptr : batches_.front();
}

std::vector<returned_part> work_line::recall(const message_queue& queue) {
  std::vector<returned_part> returned;
  std::erase_if(batches_, [&](const shared_batch_ptr& batch) {
    if (batch->batch().queue != queue) return false;
    if (auto rest = batch->close(); !rest.empty())
      returned.push_back({batch->batch().delivery, rest});
    return true;
  });
  return returned;
}

} // namespace cafmq

#include "actors/broker/consumer_group/progress_table.hpp"

namespace cafmq {

void progress_table::consumed(const local_queue& queue, queue_offset from, queue_offset to,
                              time_point now) {
  moved(queue, now);
  if (from.value < 0 || to <= from) return;
  topics_[queue.topic].add(to - from, now);
}

std::map<topic_name, message_counts> progress_table::consumed(time_point now) const {
  std::map<topic_name, message_counts> result;
  for (const auto& [topic, meter] : topics_)
    result.emplace(topic, meter.counts(now));
  return result;
}

void progress_table::forget(const topic_name& topic) {
  std::erase_if(moved_, [&](const auto& one) { return one.first.topic == topic; });
  topics_.erase(topic);
  outdate();
}

progress_table::time_point progress_table::last_moved(const local_queue& queue) const {
  const auto known = moved_.find(queue);
  return known == moved_.end() ? start_ : known->second;
}

std::weak_ptr<const void> progress_table::validity() {
  if (!validity_) validity_ = std::make_shared<char>();
  return validity_;
}

} // namespace cafmq

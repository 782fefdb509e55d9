#include "actors/broker/consumer_group/progress_table.hpp"

#include <algorithm>
#include <cassert>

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
  std::erase_if(queues_, [&](const auto& one) { return one.first.topic == topic; });
  topics_.erase(topic);
}

std::optional<wall_time_ms> progress_table::store_time(const local_queue& queue,
                                                       queue_offset message) const {
  const auto known = queues_.find(queue);
  if (known == queues_.end() || !known->second.stored.contains(message)) return std::nullopt;
  return known->second.stored.at(message);
}

std::vector<queue_position>
progress_table::unknown_ages(const std::vector<group_queue>& queues) const {
  std::vector<queue_position> unknown;
  for (const auto& queue : queues) {
    if (queue.lag() == 0) continue;
    const auto waiting = queue.first_waiting();
    const auto ready = queue.first_ready() < queue.max ? queue.first_ready() : waiting;
    if (store_time(queue.queue, waiting) && store_time(queue.queue, ready)) continue;
    unknown.push_back({queue.queue, waiting});
    if (ready != waiting) unknown.push_back({queue.queue, ready});
  }
  return unknown;
}

void progress_table::learn(const std::vector<queue_position>& messages,
                           const std::vector<wall_time_ms>& stored) {
  assert(messages.size() == stored.size());
  for (const auto& message : messages)
    at(message.queue).stored.clear();
  for (std::size_t i = 0; i < messages.size(); ++i)
    at(messages[i].queue).stored[messages[i].offset] = stored[i];
}

void progress_table::describe(group_queue& queue, time_point now, wall_time_ms wall_now) const {
  queue.waiting_since = 0;
  queue.ready_since = 0;
  queue.unmoved_ms = 0;
  if (queue.lag() == 0) return;
  auto known = queues_.find(queue.queue);
  const auto moved = known == queues_.end() ? start_ : known->second.moved;
  queue.unmoved_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now - moved).count();
  queue.waiting_since = store_time(queue.queue, queue.first_waiting()).value_or(0);
  queue.ready_since = store_time(queue.queue, queue.first_ready()).value_or(0);
  // A group that had consumed everything does not stand still before there is something to consume.
  if (queue.waiting_since != 0)
    queue.unmoved_ms =
      std::clamp<std::int64_t>(wall_now - queue.waiting_since, 0, queue.unmoved_ms);
}

} // namespace cafmq

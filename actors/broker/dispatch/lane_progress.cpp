#include "actors/broker/dispatch/lane_progress.hpp"

#include <algorithm>

namespace cafmq {

const group_queue* queue_in(const group_description& group, const local_queue& queue) {
  const auto found = std::ranges::lower_bound(group.queues, queue, {}, &group_queue::queue);
  return found == group.queues.end() || found->queue != queue ? nullptr : &*found;
}

bool has_finished_before(const group_description& group, const topic_name& topic,
                         const std::vector<std::int64_t>& ends) {
  for (local_queue queue{topic, {0}}; const auto end : ends) {
    const auto* known = queue_in(group, queue);
    if (end > (known == nullptr ? 0 : known->first_waiting().value)) return false;
    ++queue.id.value;
  }
  return true;
}

void begin_period(lane_history& history, const topic_config& topic,
                  std::vector<std::int64_t> offsets) {
  auto& [created, periods] = history.topics[topic.topic];
  if (std::exchange(created, topic.created) != topic.created) periods.clear();
  if (!periods.empty() && periods.back().offsets == offsets)
    periods.pop_back(); // it has no messages
  periods.push_back({history.rules, std::move(offsets)});
}

void retire_periods(lane_history& history, const topic_config& topic, const group_name& parent,
                    const group_descriptions& groups, bool awaits_retries) {
  auto& periods = history.topics.at(topic.topic).periods;
  const auto has_finished = [&](const group_name& group, std::size_t period) {
    auto ends = periods[period + 1].offsets;
    ends.resize(std::min(ends.size(), static_cast<std::size_t>(topic.read_queues)));
    return !groups.contains(group) || has_finished_before(groups.at(group), topic.topic, ends);
  };
  for (std::size_t i = 0; i + 1 < periods.size(); ++i)
    for (const auto& [lane, rule] : periods[i].rules)
      if (has_finished(lane, i)) periods[i].finished.insert(lane);
  while (periods.size() > 1 && periods.front().finished.size() == periods.front().rules.size()
         && has_finished(parent, 0) && !awaits_retries)
    periods.erase(periods.begin());
  if (periods.size() == 1 && periods.front().rules.empty()) history.topics.erase(topic.topic);
}

} // namespace cafmq

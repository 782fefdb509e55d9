#include "actors/traffic_table.hpp"

#include <algorithm>

namespace cafmq {

void topic_meter::count_out(const group_name& group, std::int64_t messages, std::int64_t bytes) {
  std::lock_guard lock{mutex_};
  out_[group].add(messages, bytes);
}

void topic_meter::forget(const group_name& group) {
  std::lock_guard lock{mutex_};
  out_.erase(group);
}

void topic_meter::add_to(broker_traffic& sum) const {
  for (std::size_t type = 0; type < in_.size(); ++type)
    if (const auto& stored = in_[type]; stored.messages > 0)
      sum.topics.push_back(
        {topic_, {}, stored.messages, stored.bytes, static_cast<message_type>(type)});
  std::lock_guard lock{mutex_};
  for (const auto& [group, given] : out_)
    sum.topics.push_back({topic_, group, given.messages, given.bytes});
}

std::shared_ptr<topic_meter> traffic_table::of(const topic_name& topic) {
  std::lock_guard lock{mutex_};
  auto& found = topics_[topic];
  if (!found) found = std::make_shared<topic_meter>(topic);
  return found;
}

std::shared_ptr<topic_meter> traffic_table::find(const topic_name& topic) const {
  std::lock_guard lock{mutex_};
  const auto found = topics_.find(topic);
  return found == topics_.end() ? nullptr : found->second;
}

void traffic_table::forget(const topic_name& topic) {
  std::lock_guard lock{mutex_};
  topics_.erase(topic);
}

void traffic_table::forget(const group_name& group) {
  for (const auto& meter : meters())
    meter->forget(group);
}

std::vector<std::shared_ptr<topic_meter>> traffic_table::meters() const {
  std::vector<std::shared_ptr<topic_meter>> all;
  std::lock_guard lock{mutex_};
  all.reserve(topics_.size());
  for (const auto& [topic, meter] : topics_)
    all.push_back(meter);
  return all;
}

broker_traffic traffic_table::all() const {
  broker_traffic result;
  for (const auto& meter : meters())
    meter->add_to(result);
  return result;
}

void duration_meter::count(std::chrono::nanoseconds took) {
  constexpr auto& limits = duration_counts::limits_us;
  const auto us = std::chrono::ceil<std::chrono::microseconds>(took).count();
  const auto at = std::ranges::lower_bound(limits, us) - limits.begin();
  counts_[static_cast<std::size_t>(at)].fetch_add(1, std::memory_order_relaxed);
  total_ns_.fetch_add(took.count(), std::memory_order_relaxed);
}

duration_counts duration_meter::counts() const {
  constexpr std::int64_t ns_in_us = 1'000;
  return {{counts_.begin(), counts_.end()}, total_ns_ / ns_in_us};
}

} // namespace cafmq

#include "actors/broker/shared/traffic_table.hpp"

#include <algorithm>
#include <numeric>

#include "messages/admin/traffic.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

void size_tally::count(std::span<const std::uint8_t> records) {
  bytes += std::ssize(records);
  while (!records.empty()) {
    const std::int64_t size = record_size(records);
    if (size <= 0 || size > std::ssize(records)) break;
    const auto at =
      std::ranges::lower_bound(message_size_limits, size) - message_size_limits.begin();
    ++counts[static_cast<std::size_t>(at)];
    records = records.subspan(static_cast<std::size_t>(size));
  }
}

std::int64_t size_tally::messages() const { return std::reduce(counts.begin(), counts.end()); }

void topic_meter::count_in(message_type type, const size_tally& stored, time_point now) {
  std::lock_guard lock{mutex_};
  stored_.messages.add(stored.messages(), now);
  stored_.bytes.add(stored.bytes, now);
  auto& sum = in_[type];
  sum.bytes += stored.bytes;
  for (std::size_t i = 0; i < sum.counts.size(); ++i)
    sum.counts[i] += stored.counts[i];
}

void topic_meter::count_out(const group_name& group, queue_id queue, queue_offset next,
                            std::int64_t messages, std::int64_t bytes, time_point now,
                            queue_offset from) {
  std::lock_guard lock{mutex_};
  auto& sum = out_[group];
  if (readers_ && sum.next.empty()) {
    const std::lock_guard readers_lock{readers_->mutex};
    readers_->pairs.add(group, topic_);
  }
  sum.flow.messages.add(messages, now);
  sum.flow.bytes.add(bytes, now);
  sum.next[queue] = next;
  auto& first = sum.first.try_emplace(queue, from).first->second;
  first = std::min(first, from);
}

std::optional<queue_offset> topic_meter::first_read(const group_name& group, queue_id queue) const {
  std::lock_guard lock{mutex_};
  const auto reader = out_.find(group);
  if (reader == out_.end() || !reader->second.first.contains(queue)) return std::nullopt;
  return reader->second.first.at(queue);
}

queue_offset topic_meter::given(const group_name& group, queue_id queue) const {
  std::lock_guard lock{mutex_};
  const auto reader = out_.find(group);
  if (reader == out_.end()) return {};
  const auto found = reader->second.next.find(queue);
  return found == reader->second.next.end() ? queue_offset{} : found->second;
}

flow_meter topic_meter::stored() const {
  const std::lock_guard lock{mutex_};
  return stored_;
}

flow_meter topic_meter::delivered(const group_name& group) const {
  const std::lock_guard lock{mutex_};
  const auto reader = out_.find(group);
  return reader == out_.end() ? flow_meter{} : reader->second.flow;
}

void topic_meter::forget(const group_name& group) {
  std::lock_guard lock{mutex_};
  out_.erase(group);
}

void topic_meter::add_to(broker_traffic& sum) const {
  if (rolled_back_ > 0) sum.rolled_back[topic_] = rolled_back_;
  if (retries_ > 0) sum.retries[topic_] = retries_;
  if (repeated_keys_ > 0) sum.repeated_keys[topic_] = repeated_keys_;
  std::lock_guard lock{mutex_};
  for (const auto& [type, stored] : in_)
    sum.topics.push_back({topic_, {}, stored.messages(), stored.bytes, type, stored.counts});
  for (const auto& [group, read] : out_)
    sum.topics.push_back({topic_, group, read.flow.messages.total(), read.flow.bytes.total()});
}

std::shared_ptr<topic_meter> traffic_table::of(const topic_name& topic) {
  std::lock_guard lock{mutex_};
  auto& found = topics_[topic];
  if (!found) found = std::make_shared<topic_meter>(topic, readers_);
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
  const std::lock_guard readers_lock{readers_->mutex};
  readers_->pairs.remove(topic);
}

void traffic_table::forget(const group_name& group) {
  std::unique_lock lock{readers_->mutex};
  const auto topics = readers_->pairs.remove(group);
  lock.unlock();
  for (const auto& topic : topics)
    if (const auto meter = find(topic)) meter->forget(group);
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

#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "messages/figures.hpp"

namespace cafmq {

/// Messages of one kind since the start. Any thread may add and read.
struct traffic {
  std::atomic<std::int64_t> messages{0};
  std::atomic<std::int64_t> bytes{0};

  void add(std::int64_t count, std::int64_t size) {
    messages.fetch_add(count, std::memory_order_relaxed);
    bytes.fetch_add(size, std::memory_order_relaxed);
  }
};

/// What went into one topic, and out of it to each group. Any thread may use it.
class topic_meter {
public:
  explicit topic_meter(topic_name topic) : topic_(std::move(topic)) {}

  traffic& in(message_type type) { return in_[static_cast<std::size_t>(type)]; }
  void count_out(const group_name& group, std::int64_t messages, std::int64_t bytes);
  void forget(const group_name& group);
  /// What was stored comes first, then the groups, sorted.
  void add_to(broker_traffic& sum) const;

private:
  const topic_name topic_;
  std::array<traffic, static_cast<std::size_t>(message_type::priority) + 1> in_;
  mutable std::mutex mutex_;
  std::map<group_name, traffic> out_;
};

/// The meters of a broker's topics. Any thread may use it.
class traffic_table {
public:
  /// It may be kept, and counts in vain once the topic is forgotten.
  std::shared_ptr<topic_meter> of(const topic_name& topic);
  /// Null: nobody has asked for it since the start, or since it was forgotten.
  std::shared_ptr<topic_meter> find(const topic_name& topic) const;
  void forget(const topic_name& topic);
  void forget(const group_name& group);
  /// Sorted by topic.
  broker_traffic all() const;

private:
  std::vector<std::shared_ptr<topic_meter>> meters() const;

  mutable std::mutex mutex_;
  std::map<topic_name, std::shared_ptr<topic_meter>> topics_;
};

/// Counts how long something took. Any thread may use it.
class duration_meter {
public:
  void count(std::chrono::nanoseconds took);
  duration_counts counts() const;

private:
  std::array<std::atomic<std::int64_t>, duration_counts::limits_us.size() + 1> counts_{};
  std::atomic<std::int64_t> total_ns_{0};
};

} // namespace cafmq

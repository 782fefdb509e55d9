#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "actors/broker/shared/topic_readers.hpp"
#include "actors/support/rate_meter.hpp"
#include "messages/figures.hpp"

namespace cafmq {

struct broker_traffic;

/// Messages by their size.
struct size_tally {
  size_counts counts{};
  std::int64_t bytes = 0;

  void count(std::span<const std::uint8_t> records);
  std::int64_t messages() const;
};

/// Messages and their bytes over time.
struct flow_meter {
  rate_meter messages;
  rate_meter bytes;
};

/// Which meters count for which groups.
struct metered_readers {
  std::mutex mutex; ///< no other is locked while this is held
  topic_readers pairs;
};

/// What went into one topic, and out of it to each group. Any thread may use it.
class topic_meter {
public:
  using time_point = rate_meter::time_point;

  explicit topic_meter(topic_name topic, std::shared_ptr<metered_readers> readers = nullptr)
      : topic_(std::move(topic)), readers_(std::move(readers)) {}

  void count_in(message_type type, const size_tally& stored, time_point now);
  /// `next`: where the group reads on in the queue. `from`: where this read began.
  void count_out(const group_name& group, queue_id queue, queue_offset next, std::int64_t messages,
                 std::int64_t bytes, time_point now, queue_offset from = {});
  void count_rollback() { ++rolled_back_; }
  void count_retry() { ++retries_; }
  void count_repeated_key() { ++repeated_keys_; }
  /// Behind what was read for the group last; 0: nothing was.
  queue_offset given(const group_name& group, queue_id queue) const;
  /// The lowest offset that was read for the group; nothing: none was.
  std::optional<queue_offset> first_read(const group_name& group, queue_id queue) const;
  flow_meter stored() const;
  flow_meter delivered(const group_name& group) const;
  void forget(const group_name& group);
  /// What was stored comes first, then the groups, sorted.
  void add_to(broker_traffic& sum) const;

private:
  struct reading {
    flow_meter flow;
    std::map<queue_id, queue_offset> next;
    std::map<queue_id, queue_offset> first;
  };

  const topic_name topic_;
  const std::shared_ptr<metered_readers> readers_; ///< null outside a table
  std::atomic<std::int64_t> rolled_back_{0}, retries_{0}, repeated_keys_{0};
  mutable std::mutex mutex_;
  std::map<message_type, size_tally> in_;
  flow_meter stored_;
  std::map<group_name, reading> out_;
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
  std::shared_ptr<metered_readers> readers_ = std::make_shared<metered_readers>();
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

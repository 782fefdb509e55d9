#pragma once

#include <optional>
#include <shared_mutex>
#include <vector>

#include "actors/broker/store/light/light_queues.hpp"
#include "messages/consuming.hpp"
#include "messages/local_reads.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq {

class property_filter;

/// One light queue at one moment, for any thread. Its functions are those of `store_view`. It holds
/// a lock, so a thread has one at a time, and briefly.
class light_reader {
public:
  /// nullopt: the topic is not a light queue in this store.
  static std::optional<light_reader> of(const store_contents& contents, const topic_name& topic) {
    if (!contents.light || !is_light_name(topic.value)) return std::nullopt;
    return light_reader{contents, topic};
  }

  queue_bounds offsets() const;
  queue_offset next() const;
  queue_offset shown_max() const;
  queue_offset end_before(log_position position) const;
  queue_offset first_rewritten(std::int64_t epoch) const;
  wall_time_ms store_time(queue_offset offset) const;
  queue_offset search(wall_time_ms time, time_boundary boundary) const;
  /// The records keep their topic, and get the queue id and the offset that they have here.
  caf::expected<pulled_messages> read(const local_pull& request,
                                      const property_filter* condition) const;

private:
  light_reader(const store_contents& contents, const topic_name& topic);

  std::optional<light_entry> first_from(log_position position) const;
  std::optional<light_entry> first_from(queue_offset offset) const;
  std::vector<light_entry> between(queue_offset from, queue_offset end) const;
  wall_time_ms time_of(const light_entry& entry) const;
  void collect(const local_pull& request, const property_filter* condition,
               pulled_messages& reply) const;

  const store_contents& contents_;
  const light_index& index_;
  std::shared_lock<std::shared_mutex> lock_;
  log_position confirmed_; // read before the head, which is never behind it
  light_head head_;
};

} // namespace cafmq

#include "runtime/admin/topic_browsing.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "messages/codec/record.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/list_source.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq {

namespace {

struct browsed_queue {
  broker_info master;
  topic_queue facts;
};

std::vector<browsed_queue> filled_queues(const cluster_questions& cluster, const topic_name& topic,
                                         const topic_description& described) {
  const auto route = cluster.route(topic);
  std::vector<browsed_queue> queues;
  for (const auto& one : described.queues) {
    if (one.bounds.min >= one.bounds.max) continue;
    auto master = master_of(route, one.queue.broker);
    if (!master) refuse(master.error());
    queues.push_back({std::move(*master), one});
  }
  return queues;
}

/// It counts bytes per offset, so the gaps of a compacted topic count as empty.
topic_size sampled_size(const cluster_questions& cluster,
                        const std::vector<browsed_queue>& queues) {
  constexpr std::int64_t samples = 32, sample_count = 32, reads_max = 256;
  constexpr std::int64_t sampled_bytes_max = std::int64_t{16} << 20;
  std::int64_t offsets = 0;
  for (const auto& one : queues)
    offsets += one.facts.bounds.max - one.facts.bounds.min;
  const auto stride = offsets > samples * sample_count ? offsets / samples : 0;
  std::int64_t bytes = 0, covered = 0, reads = 0, skipped = 0;
  for (const auto& one : queues) {
    const auto end = one.facts.bounds.max.value;
    auto at = one.facts.bounds.min.value + skipped;
    for (; at < end && reads < reads_max && bytes < sampled_bytes_max; ++reads) {
      const auto page = cluster.ask_broker<pulled_messages>(
        one.master, listing::tool_pull(cluster, {one.facts.queue.topic, one.facts.queue.id}, at,
                                       std::min(sample_count, end - at)));
      for_each_record(page.records.span(), [&](const record_view& record) {
        if (record.offset.value < end) bytes += record.size;
      });
      const auto next = page.next.value > at ? std::min(page.next.value, end) : end;
      covered += next - at;
      at = std::max(next, at + stride);
    }
    skipped = std::max<std::int64_t>(at - end, 0);
  }
  if (covered == offsets) return {bytes, true};
  return {std::llround(static_cast<double>(bytes) / static_cast<double>(covered)
                       * static_cast<double>(offsets)),
          false};
}

} // namespace

result<topic_size> measure_topic(const client& link, const topic_name& topic) {
  return result_of([&] {
    const cluster_questions cluster{link.core()};
    const auto described = administration::describe_topic(cluster, topic);
    topic_size counted{0, true};
    std::int64_t pending = 0;
    for (const auto& [broker, usage] : described.usage) {
      counted.is_exact &= usage.bytes >= 0 && !usage.has_tier;
      counted.bytes += usage.bytes;
      pending += usage.pending_bytes;
    }
    if (counted.is_exact) return counted;
    auto sampled = sampled_size(cluster, filled_queues(cluster, topic, described));
    sampled.bytes += pending;
    return sampled;
  });
}

} // namespace cafmq

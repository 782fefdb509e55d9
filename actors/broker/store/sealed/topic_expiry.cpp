#include "actors/broker/store/sealed/topic_expiry.hpp"

#include <algorithm>
#include <bit>

#include "actors/broker/store/binary_search.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

namespace {

/// Behind the units whose segments were just deleted.
queue_offset first_in_log(const stored_queue& queue, log_position log_begin) {
  const auto min = queue.units.min();
  if (min == queue.units.max() || queue.units.min_position() >= log_begin) return min;
  const auto found = queue.units.first_at_or_behind(log_begin);
  return found ? *found : min;
}

/// From a few units, because a segment can hold a million.
std::int64_t mean_size(const stored_queue& queue, queue_offset begin, queue_offset end) {
  constexpr std::int64_t samples = 16;
  std::int64_t sum = 0;
  for (std::int64_t i = 0; i < samples; ++i)
    if (const auto one = queue.units.read(begin + (end - begin) * i / samples, 1);
        one && !one->empty())
      sum += one->front().size;
  return sum / samples;
}

std::int64_t expired_bytes(const stored_queue& queue, log_position before) {
  const auto begin = queue.units.min();
  const auto behind = queue.units.first_at_or_behind(before);
  const auto end = behind ? std::min(*behind, queue_offset{queue.expired_until}) : begin;
  return end > begin ? (end - begin) * mean_size(queue, begin, end) : 0;
}

/// How many of the first `count` segments the deleted topics fill, whose queues are gone. The
/// record that closed a segment is a sample in proportion to size. Each round reads the same ones,
/// so they stay in the page cache.
std::int64_t deleted_segments(const store_contents& contents, std::size_t count) {
  constexpr std::size_t samples_max = 64;
  const auto stride = static_cast<std::int64_t>(std::bit_ceil(count / samples_max + 1));
  const auto& log = contents.log;
  const auto newest = contents.deletions.newest();
  std::int64_t found = 0;
  for (std::size_t i = 1; i <= count && log.first_of(i) < newest.value; ++i) {
    const log_position first{log.first_of(i)};
    if (first.value / log.segment_bytes() % stride != 0) continue;
    const auto reading = log.read(first);
    if (const auto sample = check_record(reading.bytes);
        sample.kind == record_kind::valid && contents.deletions.covers(sample.record.topic, first))
      found += stride;
  }
  return found;
}

queue_offset first_younger(const store_contents& contents, const stored_queue& queue,
                           const age_limit& limit, queue_offset log_min) {
  const auto retained = contents.sealed.retained.snapshot();
  const auto next_present = [&](queue_offset from) {
    auto found = std::max(from, log_min);
    if (from < log_min)
      retained->for_each(queue.name, from, [&](const retained_record& one) {
        found = std::min(one.offset, log_min);
        return false;
      });
    return found;
  };
  const auto young = [&](queue_offset offset) {
    const auto stored = first_store_time(contents, queue.name, next_present(offset));
    return stored == 0 || !limit.clock.has_expired(stored, limit.now, limit.retention.count());
  };
  const auto first = next_present({0});
  const auto end = queue.units.max();
  // Most rounds find it where it was, which spares reads from the disk.
  const auto former = std::clamp(queue_offset{queue.first_kept}, first, end);
  const bool stays = young(former) && (former == first || !young(former + -1));
  return next_present(stays ? former : first_wanted(first, end, young));
}

/// With the broker's retention a message is readable until its segment goes, unless that was early.
queue_offset usual_start(const store_contents& contents, const stored_queue& queue,
                         const age_limit& limit, queue_offset log_min, log_position log_begin) {
  auto kept = no_offset;
  if (const auto retained = contents.sealed.retained.snapshot(); retained->first(queue.name))
    retained->for_each(queue.name, first_younger(contents, queue, limit, log_min),
                       [&](const retained_record& one) {
                         if (one.unit.position < log_begin) kept = one.offset;
                         return false;
                       });
  return kept;
}

} // namespace

queue_offset first_younger(const store_contents& contents, const stored_queue& queue,
                           const age_limit& limit) {
  return first_younger(contents, queue, limit, queue.units.min());
}

queue_offset first_kept(const stored_queue& queue) {
  if (const queue_offset kept{queue.first_kept}; kept.value >= 0)
    return std::min(kept, queue.units.shown_max());
  const queue_offset uploaded{queue.tier_first};
  return uploaded.value < 0 ? queue.units.min() : std::min(uploaded, queue.units.min());
}

void move_start(const store_contents& contents, stored_queue& queue, log_position log_begin,
                const consumer_positions& consumers, const clock_jumps& clock, wall_time_ms now) {
  const auto& topic = queue.name.topic;
  if (outlives_segments(topic)) return;
  const bool has_own = consumers.retention(topic).has_value();
  const age_limit limit{clock, now, consumers.retention(topic, contents.config)};
  const bool is_same_limit =
    queue.retention_ms.exchange(limit.retention.count()) == limit.retention.count();
  const auto log_min = first_in_log(queue, log_begin);
  auto kept = has_own ? first_younger(contents, queue, limit, log_min)
                      : usual_start(contents, queue, limit, log_min, log_begin);
  if (const auto [catalog, uploaded] = contents.sealed.uploaded(queue);
      uploaded != nullptr && kept <= log_min) {
    if (kept == no_offset) kept = log_min;
    // The tier expires whole ranges, but what has expired in the log does not come back.
    const queue_offset former{has_own && is_same_limit ? queue.first_kept.load() : 0};
    if (!clock.has_expired(uploaded->last_time, now, limit.retention.count())
        || (!has_own && lacks_tier_location(contents)))
      kept = std::min(kept, std::max(uploaded->first, former));
  }
  auto readable = has_own ? kept : queue_offset{};
  if (has_own) {
    if (const auto popped = consumers.popped(queue.name))
      readable = std::min(readable, *popped->begin());
    for (const auto& range : consumers.maybe_popped(contents, queue.name))
      readable = std::min(readable, range.begin);
  }
  queue.expired_until = readable.value;
  if (readable.value > 0) contents.expiring_queues.insert(queue.name);
  queue.is_compacted = consumers.is_compacted(topic);
  if (queue.is_compacted) {
    kept =
      std::min(log_min, contents.sealed.retained.snapshot()->first(queue.name).value_or(log_min));
    readable = {};
  }
  queue.first_kept = kept.value;
  queue.first_readable = readable.value;
}

std::size_t mostly_expired_segments(const store_contents& contents) {
  std::vector<std::shared_ptr<stored_queue>> queues;
  std::erase_if(contents.expiring_queues, [&](const local_queue& name) {
    const auto queue = contents.queues.find(name.topic.value, name.id);
    if (queue && queue->expired_until > queue->units.min().value) queues.push_back(queue);
    return !queue || queue->expired_until == 0;
  });
  const auto& log = contents.log;
  if (log.segment_count() < 2 || (queues.empty() && contents.deletions.newest() <= log.begin()))
    return 0;
  const auto& config = contents.config;
  const bool needs_room =
    contents.directory.used_percent()
    >= std::min(config.disk_max_used_space_ratio, config.disk_space_warning_level_ratio);
  const auto closed = log.segment_count() - 1;
  std::size_t best = 0;
  for (std::size_t count = 1;; count = std::min(2 * count, closed)) {
    const auto deleted = deleted_segments(contents, count);
    if (needs_room && 10 * deleted >= static_cast<std::int64_t>(count)) best = count;
    auto expired = deleted * log.segment_bytes();
    for (const auto& queue : queues)
      expired += expired_bytes(*queue, {log.first_of(count)});
    if (4 * expired >= 3 * log.segment_bytes() * static_cast<std::int64_t>(count)) best = count;
    if (count == closed) return best;
  }
}

} // namespace cafmq

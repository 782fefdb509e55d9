#include "actors/broker/store/tier/tier_expiry.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/broker/store/queue_reading.hpp"

namespace cafmq {

namespace {

constexpr std::size_t reviewed_ranges_max = 16;

void request_review(tier_catalog& catalog, log_position first, log_position last) {
  for (auto range = std::ranges::upper_bound(catalog.ranges, first, {}, &tier_range::end);
       range != catalog.ranges.end() && range->begin <= last; ++range)
    range->needs_review = true;
}

/// D23: a message that was popped from the tier may have no other copy on some replica.
bool has_open_pop(const store_contents& contents, const consumer_positions& consumers,
                  const tier_queue& queue, queue_offset before) {
  const auto needs_tier = [&](queue_offset offset) {
    return offset < before && queue.has(offset) && !read_record(contents, queue.queue, offset);
  };
  const auto* popped = consumers.popped(queue.queue);
  return (popped != nullptr && std::ranges::any_of(*popped, needs_tier))
         || std::ranges::any_of(
           consumers.maybe_popped(contents, queue.queue), [&](const auto& range) {
             return range.end > queue.first && needs_tier(std::max(range.begin, queue.first));
           });
}

/// Leaves `first == end` if all has expired.
void expire_queue(tier_catalog& catalog, tier_queue& queue, const store_contents& contents,
                  const tier_policy& policy, tier_access& access) {
  const auto retention = policy.consumers.retention(queue.queue.topic, policy.config).count();
  const auto ranges = catalog.ranges_of(queue.since, queue.last);
  const auto kept = std::ranges::find_if(ranges, [&](const tier_range& one) {
    return !policy.clock.has_expired(one.newest, policy.now, retention);
  });
  auto next = queue;
  if (kept == ranges.end()) {
    next.first = queue.end;
    next.since = queue.last + 1;
  } else {
    if (kept == ranges.begin()) return;
    const auto* frame = access.need(table_address(*kept));
    const auto* section = frame == nullptr ? nullptr : frame->table.find(queue.queue);
    if (section == nullptr) return;
    next.first = section->first;
    next.since = kept->begin;
    next.first_time =
      section->block_count > 0 ? frame->table.blocks_of(*section).front().oldest : kept->newest;
    std::erase_if(next.gaps, [&](const auto& gap) { return gap.end <= next.first; });
  }
  if (has_open_pop(contents, policy.consumers, queue, next.first)) return;
  request_review(catalog, queue.since, next.since + -1);
  queue = std::move(next);
}

void review_objects(const tier_catalog& catalog, tier_range& range, const range_table& table) {
  std::set<std::int64_t> needed;
  for (const auto& section : table.sections)
    if (const auto* queue = catalog.find(section.queue); queue && queue->since <= range.begin)
      for (const auto& block : table.blocks_of(section))
        needed.insert(block.object);
  for (std::int64_t number = 0; auto& bytes : range.object_bytes)
    if (!needed.contains(number++)) bytes = 0;
  range.needs_review = false;
}

} // namespace

void drop_deleted_queues(tier_catalog& catalog, const topic_deletions& deletions) {
  std::erase_if(catalog.queues, [&](const tier_queue& one) {
    if (!deletions.covers(one.queue.topic.value, one.last)) return false;
    request_review(catalog, one.since, one.last);
    return true;
  });
}

tier_catalog expire_tier(tier_catalog catalog, const store_contents& contents,
                         const tier_policy& policy, tier_access& access) {
  drop_deleted_queues(catalog, contents.deletions.shared());
  for (auto& queue : catalog.queues)
    expire_queue(catalog, queue, contents, policy, access);
  std::erase_if(catalog.queues, [](const tier_queue& one) { return one.first >= one.end; });
  auto needed_from = catalog.uploaded_until;
  for (const auto& queue : catalog.queues)
    needed_from = std::min(needed_from, queue.since);
  std::size_t reviewed = 0;
  for (auto& range : catalog.ranges)
    if (range.needs_review && range.end > needed_from && reviewed++ < reviewed_ranges_max)
      if (const auto* frame = access.need(table_address(range)))
        review_objects(catalog, range, frame->table);
  std::erase_if(catalog.ranges, [&](const tier_range& one) {
    return one.end <= needed_from
           || std::ranges::count(one.object_bytes, 0) == std::ssize(one.object_bytes);
  });
  return catalog;
}

} // namespace cafmq

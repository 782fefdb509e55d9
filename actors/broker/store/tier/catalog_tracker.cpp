#include "actors/broker/store/tier/catalog_tracker.hpp"

#include <algorithm>
#include <atomic>

#include "actors/broker/shared/step_limit.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_health.hpp"

namespace cafmq {

struct catalog_tracker::read {
  queue_offset end;
  std::optional<logged_catalog> found;
  std::int64_t bytes = 0, objects = 0;
  std::atomic<bool> has_ended{false};
};

bool catalog_tracker::refresh(queue_offset end) {
  cancel_read();
  advance(SIZE_MAX);
  if (const auto task = begin_refresh(end)) task();
  const bool is_new = take_read();
  advance(SIZE_MAX);
  return is_new;
}

void catalog_tracker::reload(queue_offset end) {
  first_ = no_offset;
  end_ = {};
  position_ = {-1};
  contents_->sealed.tier.health().verified_until = 0;
  if (refresh(end)) return;
  contents_->sealed.tier.set_catalog({});
  bytes_ = objects_ = 0;
  apply_again();
}

void catalog_tracker::apply_again() {
  next_.emplace();
  advance(SIZE_MAX);
}

std::function<void()> catalog_tracker::begin_refresh(queue_offset end) {
  if (end == end_ || is_refreshing()) return nullptr;
  read_ = std::make_shared<read>();
  read_->end = end;
  return [contents = contents_, to = read_, known = first_] {
    if (auto found = read_catalog(*contents, known, to->end)) {
      to->bytes = found->catalog.bytes();
      to->objects = found->catalog.objects();
      to->found = std::move(found);
    }
    to->has_ended = true;
  };
}

bool catalog_tracker::take_read() {
  if (!read_ || !read_->has_ended) return false;
  const auto done = std::exchange(read_, nullptr);
  end_ = done->end;
  auto& found = done->found;
  if (!found) return false;
  if (first_ != no_offset) is_restored_ = false;
  first_ = found->first;
  position_ = found->position;
  bytes_ = done->bytes;
  objects_ = done->objects;
  former_ = contents_->sealed.tier.catalog();
  contents_->sealed.tier.set_catalog(std::move(found->catalog));
  next_.emplace();
  return true;
}

bool catalog_tracker::advance(std::size_t budget) {
  if (!next_) return false;
  auto& tier = contents_->sealed.tier;
  const auto catalog = tier.catalog();
  contents_->queues.visit_next(next_, budget, [&](stored_queue& queue) { apply(*catalog, queue); });
  if (next_) return true;
  former_ = nullptr;
  tier.is_incomplete = contents_->has_tier() && catalog->complete_until < contents_->log.begin();
  return false;
}

bool catalog_tracker::has_needed_queue() const {
  const auto catalog = contents_->sealed.tier.catalog();
  const auto& entries = catalog->queues;
  for (auto left = std::min(entries.size(), entries_per_step); left > 0; --left, ++next_checked_) {
    const auto& one = entries[next_checked_ % entries.size()];
    const auto queue = contents_->queues.find(one.queue.topic.value, one.queue.id);
    if (queue && queue->tier_first >= 0 && queue->first_kept < one.end.value) return true;
  }
  return false;
}

void catalog_tracker::apply(const tier_catalog& catalog, stored_queue& queue) const {
  const auto* entry = catalog.find(queue.name);
  const bool counts = entry != nullptr && entry->first < entry->end
                      && !contents_->deletions.covers(queue.name.topic.value, entry->last);
  queue.tier_first = counts ? entry->first.value : -1;
  if (!counts) return;
  if (contents_->sealed.tier.is_incomplete) { // its start was found without these messages
    queue.first_kept = std::min(queue.first_kept.load(), entry->first.value);
    queue.first_readable = 0;
  }
  // A longer retention brings expired messages back.
  if (const auto* before = former_ ? former_->find(queue.name) : nullptr;
      before != nullptr && !before->expired.empty() && entry->first < before->first)
    for (auto* start : {&queue.first_readable, &queue.expired_until, &queue.first_kept})
      *start = std::min(start->load(), entry->first.value);
}

} // namespace cafmq

#include <algorithm>
#include <utility>

#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

namespace {

/// A longer retention has brought them back.
void show_returned_messages(const store_contents& contents, const tier_catalog& former) {
  const auto catalog = contents.sealed.tier.catalog();
  for (const auto& before : former.queues) {
    const auto* entry = before.expired.empty() ? nullptr : catalog->find(before.queue);
    if (entry == nullptr || entry->first >= before.first) continue;
    const auto queue = contents.queues.find(entry->queue.topic.value, entry->queue.id);
    if (!queue || queue->tier_first < 0) continue;
    for (auto* start : {&queue->first_readable, &queue->expired_until, &queue->first_kept})
      *start = std::min(start->load(), entry->first.value);
  }
}

} // namespace

bool message_store::refresh_catalog() {
  const auto end = view_->shown_max(catalog_queue());
  if (std::exchange(catalog_end_, end) == end) return false;
  auto found = read_catalog(*contents_, catalog_first_, end);
  if (!found) return false;
  if (catalog_first_ != no_offset) is_catalog_restored_ = false;
  catalog_first_ = found->first;
  catalog_position_ = found->position;
  const auto former = contents_->sealed.tier.catalog();
  contents_->sealed.tier.set_catalog(std::move(found->catalog));
  apply_catalog();
  show_returned_messages(*contents_, *former);
  return true;
}

/// After the log has changed otherwise than by growing.
void message_store::reload_catalog() {
  catalog_first_ = no_offset;
  catalog_end_ = {};
  catalog_position_ = {-1};
  contents_->sealed.tier.health().verified_until = 0;
  if (refresh_catalog()) return;
  contents_->sealed.tier.set_catalog({});
  apply_catalog();
}

/// A queue whose files are lost must not give out the offsets of the tier again.
caf::expected<void> message_store::load_catalog() {
  reload_catalog();
  const auto catalog = contents_->sealed.tier.catalog();
  is_catalog_restored_ = is_restored_;
  for (const auto& one : catalog->queues) {
    if (one.last >= begin() || contents_->deletions.covers(one.queue.topic.value, one.last))
      continue;
    const auto queue = contents_->queues.find_or_add(one.queue.topic.value, one.queue.id);
    if (queue->units.max() >= one.end || queue->units.end_position() > begin()) continue;
    if (auto begun = queue->units.begin_at(one.end); !begun) return begun;
    queue->next = one.end;
  }
  apply_catalog();
  return caf::unit;
}

void message_store::apply_catalog() {
  auto& tier = contents_->sealed.tier;
  const auto catalog = tier.catalog();
  tier_bytes_ = catalog->bytes();
  tier_objects_ = catalog->objects();
  for (const auto& queue : contents_->queues.all()) {
    const auto* entry = catalog->find(queue->name);
    const bool counts = entry != nullptr && entry->first < entry->end
                        && !contents_->deletions.covers(queue->name.topic.value, entry->last);
    queue->tier_first = counts ? entry->first.value : -1;
    if (!counts || !tier.is_incomplete) continue;
    // Its start was found without these messages.
    queue->first_kept = std::min(queue->first_kept.load(), entry->first.value);
    queue->first_readable = 0;
  }
  tier.is_incomplete = contents_->has_tier() && catalog->complete_until < begin();
}

bool message_store::is_catalog_settled() const {
  const auto queue = contents_->queues.find(metadata_topic, catalog_queue_id);
  return !queue || (queue->next == catalog_end_ && queue->units.end_position() <= synced_);
}

caf::expected<void> message_store::append_catalog(std::string_view encoded, wall_time_ms now) {
  const bool was_full = repair_.is_disk_full();
  repair_.set_disk_full(false);
  caf::expected<void> result = caf::unit;
  for (const auto& body : snapshot_bodies(encoded, catalog_end_, catalog_first_,
                                          contents_->epochs.newest(), contents_->config))
    if (auto added = append(metadata_batch(catalog_queue_id, body, now), now); !added) {
      result = added.error();
      break;
    }
  repair_.set_disk_full(was_full);
  is_catalog_restored_ &= !result;
  return result;
}

tier_status message_store::tier() const {
  if (!contents_->has_tier()) report_missing_location(*contents_);
  const auto& state = contents_->sealed.tier;
  const auto catalog = state.catalog();
  const auto segment = contents_->log.segment_bytes();
  const auto unsent =
    visible_.value / segment * segment - std::max(catalog->uploaded_until, begin()).value;
  tier_status result{contents_->has_tier(),
                     tier_bytes_,
                     tier_objects_,
                     contents_->has_tier() ? std::max<std::int64_t>(unsent, 0) : 0,
                     catalog->uploaded_until,
                     catalog->ranges.empty() ? 0 : catalog->ranges.front().oldest,
                     state.writes,
                     state.written_bytes,
                     state.reads,
                     state.read_bytes,
                     state.removals,
                     state.failures,
                     state.cache_bytes,
                     state.health().problem(),
                     state.health().has_lost_object()};
  const auto is_needed = [this](const tier_queue& one) {
    const auto queue = contents_->queues.find(one.queue.topic.value, one.queue.id);
    return queue && queue->tier_first >= 0 && queue->first_kept < one.end.value;
  };
  if (!result.is_enabled && result.problem.empty()
      && std::ranges::any_of(catalog->queues, is_needed))
    result.problem =
      "this replica cannot read the messages in tiered storage; set store.tieredStoreFilePath";
  return result;
}

} // namespace cafmq

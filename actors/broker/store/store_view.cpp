#include "actors/broker/store/store_view.hpp"

#include <algorithm>

#include "actors/broker/store/integrity/retained_repair.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/light/light_reader.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/pull_reading.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/pending_sizes.hpp"
#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "actors/broker/store/sealed/topic_sizes.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/tier/tier_reading.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq {

namespace {

/// Reads ascending positions with one lock per segment.
class segment_cursor {
public:
  explicit segment_cursor(const store_contents& contents) : contents_(contents) {}

  /// Valid until the next call.
  std::span<const std::uint8_t> at(log_position position) {
    if (position < from_ || position - from_ >= std::ssize(segment_.bytes)) {
      segment_ = contents_.log.read(position);
      if (segment_.bytes.empty()) return (retained_ = read_bytes(contents_, position)).bytes;
      from_ = position;
    }
    return segment_.bytes.subspan(static_cast<std::size_t>(position - from_));
  }

private:
  const store_contents& contents_;
  log_position from_{0};
  segmented_log::reading segment_{};
  stored_bytes retained_{};
};

/// A timer's last property is its due time. Two copies that agree need no checksum, which matters
/// when a new master loads millions of timers.
bool ends_with_due_time(std::span<const std::uint8_t> bytes, const queue_unit& unit) {
  if (unit.size <= 0 || unit.size > std::ssize(bytes)) return false;
  const std::string_view record{reinterpret_cast<const char*>(bytes.data()),
                                static_cast<std::size_t>(unit.size) - 1};
  return unit.tags_code > 0
         && timer_code(record.substr(record.rfind(property_end) + 1)) == unit.tags_code;
}

/// The first offset that can be read, also from the retained records and the tier.
queue_offset first_readable(const store_contents& contents, const stored_queue& queue,
                            queue_offset log_min) {
  if (contents.sealed.may_have_unlisted(queue)) return {};
  const auto unexpired = std::min(queue.first_unexpired(), queue.units.shown_max());
  return std::max(unexpired, contents.sealed.first(queue, log_min));
}

} // namespace

wall_time_ms store_view::store_time(const local_queue& queue, queue_offset offset,
                                    tier_access* tier) const {
  if (const auto light = light_reader::of(*contents_, queue.topic))
    return light->store_time(offset);
  if (const auto found = read_record(*contents_, queue, offset))
    return found->record.store_timestamp;
  const auto stored = contents_->queues.find(queue.topic.value, queue.id);
  if (!stored) return 0;
  if (stored->is_compacted) return first_store_time(*contents_, queue, offset);
  const auto [catalog, uploaded] = contents_->sealed.uploaded(*stored);
  if (uploaded == nullptr || !uploaded->has(offset)) return 0;
  if (offset + 1 == uploaded->end) return uploaded->last_time;
  if (offset == uploaded->first) return uploaded->first_time;
  const auto time = tier_reader{*catalog, tier}.rough_time(*uploaded, offset);
  return time ? *time : uploaded->first_time;
}

std::optional<std::pair<log_position, std::string>>
store_view::read_body(const local_queue& queue, queue_offset offset) const {
  return cafmq::read_body(*contents_, queue, offset);
}

topic_usage store_view::usage(const topic_name& topic) const {
  unit_budget budget = 2'000'000; // pulls wait meanwhile
  auto pending_budget = budget / 8;
  const bool is_counted = contents_->pending->catch_up(*contents_, pending_budget);
  auto usage = usage_of(*contents_, topic, true, budget);
  if (!is_counted) usage.bytes = usage.unconsumed_bytes = -1;
  return usage;
}

bool store_view::has_messages() const { return contents_->has_messages(); }

queue_bounds store_view::offsets(const local_queue& queue) const {
  if (const auto light = light_reader::of(*contents_, queue.topic)) return light->offsets();
  queue_bounds result;
  if (auto found = contents_->queues.find(queue.topic.value, queue.id)) {
    result.min = first_kept(*found);
    if (outlives_segments(queue.topic) || contents_->sealed.may_have_unlisted(*found))
      result.min = first_readable(*contents_, *found, result.min);
    result.max = found->units.shown_max();
  }
  return result;
}

queue_bounds store_view::bounds(const local_queue& queue) const {
  auto result = offsets(queue);
  if (result.min == result.max) return result;
  result.min_timestamp = store_time(queue, result.min);
  result.max_timestamp = store_time(queue, result.max + -1);
  return result;
}

queue_offset store_view::max(const local_queue& queue) const {
  if (const auto light = light_reader::of(*contents_, queue.topic)) return light->next();
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  return found ? found->units.max() : queue_offset{};
}

queue_offset store_view::shown_max(const local_queue& queue) const {
  if (const auto light = light_reader::of(*contents_, queue.topic)) return light->shown_max();
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  return found ? found->units.shown_max() : queue_offset{};
}

bool store_view::is_cold(const local_pull& request) const {
  const auto epoch = request.history.log_epoch;
  if (epoch != 0 && epoch != log_epoch()) return true; // old offsets are looked up in the units
  auto found = contents_->queues.find(request.topic.value, request.queue);
  if (!found || request.from >= found->units.shown_max()) return false;
  if (const auto min = found->units.min(); request.from < min)
    return request.from >= first_readable(*contents_, *found, min);
  if (!request.filter.properties.empty()) return true;
  const auto written_at = found->units.fresh_position(request.from);
  return !written_at
         || written_at->value
              < contents_->log_end.load(std::memory_order_relaxed) - recent_log_bytes;
}

std::optional<pulled_messages> store_view::read_resident(const local_pull& request) const {
  if (is_cold(request)) return std::nullopt;
  auto answer = read(request);
  // Damaged messages may be restored first.
  return answer && answer->damaged.empty() ? std::optional{std::move(*answer)} : std::nullopt;
}

caf::expected<pulled_messages> store_view::read(const local_pull& request,
                                                const property_filter* condition,
                                                tier_access* tier) const {
  if (const auto light = light_reader::of(*contents_, request.topic))
    return light->read(request, condition);
  pulled_messages reply;
  auto found = contents_->queues.find(request.topic.value, request.queue);
  const auto log_min = found ? found->units.min() : queue_offset{};
  if (found) {
    const auto kept = first_kept(*found);
    reply.min = request.from < kept ? first_readable(*contents_, *found, log_min) : kept;
    reply.max = found->units.shown_max();
  }
  reply.next = request.from;
  reply.history = {request.history.topic_created, log_epoch()};
  const auto epoch = request.history.log_epoch;
  if (epoch != 0 && epoch != reply.history.log_epoch) {
    const auto kept = first_rewritten({request.topic, request.queue}, epoch);
    if (request.from > kept) {
      reply.status = pull_status::history_changed;
      reply.next = kept;
      return reply;
    }
  }
  // A new master shows what the copies have confirmed to itself. Consumers may have had more from
  // the former one: they wait for it.
  const auto end = found ? found->units.max() : reply.max;
  if (request.from < reply.min || request.from > end) {
    reply.status = pull_status::offset_illegal;
    reply.next = request.from < reply.min ? reply.min : reply.max;
    return reply;
  }
  if (request.from >= reply.max) return reply;
  if (auto done = read_pull(*contents_, *found, request, condition, tier, reply); !done)
    return done.error();
  return reply;
}

tier_state& store_view::tier() const { return contents_->sealed.tier; }

std::optional<std::chrono::milliseconds> store_view::retention(const local_queue& queue) const {
  const auto found = contents_->queues.find(queue.topic.value, queue.id);
  const std::chrono::milliseconds known{found ? found->retention_ms.load() : -1};
  return known.count() < 0 ? std::nullopt : std::optional{known};
}

bool store_view::is_copy() const { return contents_->is_copy.load(std::memory_order_relaxed); }

queue_offset store_view::codes(const local_queue& queue, queue_offset from,
                               const std::function<void(queue_offset, std::int64_t)>& visit) const {
  const auto stored = contents_->queues.find(queue.topic.value, queue.id);
  if (!stored) return from;
  const auto end = stored->units.max();
  segment_cursor records{*contents_};
  bool is_fresh = false;
  const auto read =
    for_each_unit(*contents_, queue, from, [&](queue_offset offset, const queue_unit& unit) {
      // Nothing else would notice a corrupt code, so older units need a scan or their record. A
      // negative code only tells the caller to read the record.
      is_fresh = is_fresh || stored->units.fresh_position(offset).has_value();
      const bool is_proven = is_fresh || unit.tags_code < 0
                             || unit.position.value < contents_->integrity->compared_until.load()
                             || offset < stored->units.min()
                             || ends_with_due_time(records.at(unit.position), unit);
      visit(offset,
            (is_proven ? unit : verify_unit(*contents_, *stored, offset, unit).value_or(unit))
              .tags_code);
      from = offset + 1;
      return from < end;
    });
  return read ? std::max(from, end) : from;
}

std::size_t store_view::read_records(const local_queue& queue,
                                     std::span<const queue_offset> offsets,
                                     const std::function<void(const record_view&)>& visit) const {
  if (offsets.empty()) return 0;
  const auto end = shown_max(queue);
  std::size_t count = 0;
  segment_cursor records{*contents_};
  const auto take = [&](queue_offset offset, const queue_unit& unit) {
    if (offset != offsets[count]) return offset < offsets[count];
    if (offset >= end || contents_->damage.covers(unit.position)) return false;
    const auto checked = check_record(records.at(unit.position), body_check::crc);
    const auto& record = checked.record;
    if (checked.kind != record_kind::valid || record.position != unit.position
        || record.offset != offset || record.queue != queue.id || record.topic != queue.topic.value)
      return false;
    visit(record);
    return ++count < offsets.size();
  };
  static_cast<void>(for_each_unit(*contents_, queue, offsets.front(), take));
  return count;
}

topic_deletions store_view::deletions() const { return contents_->deletions.shared(); }

std::vector<local_queue> store_view::queues() const {
  std::vector<local_queue> result;
  for (const auto& queue : contents_->queues.all())
    result.push_back(queue->name);
  return result;
}

std::int32_t store_view::queue_count(const topic_name& topic) const {
  std::int32_t result = 0;
  for (const auto& queue : contents_->queues.of_topic(topic.value))
    if (queue->units.max().value > 0) result = std::max(result, queue->name.id.value + 1);
  return result;
}

log_extent store_view::extent() const { return extent_of(*contents_); }

log_position store_view::confirmed_end() const {
  return {contents_->log_end.load(std::memory_order_acquire)};
}

followed_log store_view::compare(const log_extent& with) const {
  return cafmq::compare(*contents_, with);
}

caf::expected<log_piece> store_view::read_log(log_position from, std::int32_t bytes_max) const {
  return cafmq::read_log(*contents_, from, bytes_max);
}

caf::expected<log_piece> store_view::read_records(log_position begin, log_position end) const {
  return cafmq::read_records(*contents_, begin, end);
}

caf::expected<log_piece> store_view::read_retained(log_position begin, log_position end) const {
  contents_->was_retained_read = true;
  auto records =
    contents_->sealed.retained.snapshot()->between(begin, end, retained_file_bytes / 2);
  auto last = end;
  if (std::ssize(records) >= retained_file_bytes / 2)
    for_each_record(records, [&](const record_view& record) { last = record.position; });
  verify_retained(*contents_, begin, last); // `between` leaves corrupt ones out
  if (records.empty()) return make_error(errc::message_not_found, "no record is retained there");
  return log_piece{begin, byte_block{std::move(records)}, {}, {}, false, {}};
}

bool store_view::is_log_cold(log_position from) const {
  const auto fresh =
    std::max(contents_->checked_from.load(std::memory_order_relaxed),
             contents_->copy_end.load(std::memory_order_relaxed) - recent_log_bytes);
  return from.value < fresh || contents_->damage.covers(from);
}

std::vector<std::pair<log_position, log_position>> store_view::damage() const {
  std::vector<std::pair<log_position, log_position>> result;
  for (const auto* table : {&contents_->integrity->retained_damage, &contents_->damage})
    for (const auto& gap : table->all())
      result.emplace_back(gap.begin, gap.end);
  return result;
}

std::int64_t store_view::log_epoch() const { return contents_->epochs.newest(); }

wall_time_ms store_view::newest_time() const { return contents_->newest_time; }

wall_time_ms store_view::oldest_time() const {
  const auto found = read_record(*contents_, contents_->log.begin());
  return found ? found->record.store_timestamp : 0;
}

queue_offset store_view::first_rewritten(const local_queue& queue, std::int64_t epoch) const {
  if (const auto light = light_reader::of(*contents_, queue.topic))
    return light->first_rewritten(epoch);
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  if (!found) return {};
  const auto from = epoch > 0 ? contents_->epochs.rewritten_from(epoch) : std::nullopt;
  // Also what is not shown yet: a former master may have shown it.
  if (planted(bug::forget_to_clamp_offsets)) return {INT64_MAX};
  const auto end = found->units.max(); // first, because messages may be appended meanwhile
  if (!from || found->units.end_position() <= *from) return end;
  return end_before(queue, *from);
}

queue_offset store_view::end_before(const local_queue& queue, log_position position) const {
  if (const auto light = light_reader::of(*contents_, queue.topic))
    return light->end_before(position);
  const auto found = contents_->queues.find(queue.topic.value, queue.id);
  if (!found) return {};
  // Where the units cannot be read, nobody can say which offsets still hold.
  const auto first = found->units.first_at_or_behind(position);
  return first ? *first : found->units.min();
}

} // namespace cafmq

#include "actors/broker/store/store_view.hpp"

#include <algorithm>
#include <limits>

#include "actors/broker/store/binary_search.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "actors/broker/store/store_clock.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

namespace {

/// What stands where a unit points to.
enum class unit_target : std::uint8_t {
  sound,
  damaged, ///< bytes that are not the unit's record
  gone,    ///< retention was faster
  refused, ///< by the filter
};

/// Collects records of one queue into a block; neighbours in the log are copied as one run.
class record_collector {
public:
  record_collector(const store_contents& contents, const local_queue& queue,
                   const property_filter* condition, const record_selector* selects)
      : contents_(contents), queue_(queue), condition_(condition), selects_(selects) {}

  /// Adds the record of the unit at `offset` when it is sound and wanted.
  unit_target add(const queue_unit& unit, queue_offset offset, bool has_wanted_tag) {
    if (contents_.damage.covers(unit.position)) return unit_target::damaged;
    auto bytes = !run_.empty() && unit.position == run_end_ ? reading_.bytes.subspan(run_.size())
                                                            : std::span<const std::uint8_t>{};
    const bool follows = !bytes.empty();
    stored_bytes other;
    if (!follows) {
      other = read_bytes(contents_, unit.position);
      bytes = other.bytes;
    }
    if (bytes.empty()) return unit_target::gone;
    if (!is_record_of(unit, queue_, offset, bytes, check_of(unit.position))) {
      if (is_damaged_record(unit, bytes))
        contents_.damage.add({unit.position, unit.position + unit.size});
      return unit_target::damaged;
    }
    if (!has_wanted_tag
        || (condition_ && !condition_->accepts(check_record(bytes).record.properties))
        || (selects_ && !(*selects_)(offset, check_record(bytes).record.properties)))
      return unit_target::refused;
    if (!follows) {
      finish_run();
      reading_ = std::move(other);
    }
    run_ = reading_.bytes.first(run_.size() + static_cast<std::size_t>(unit.size));
    run_end_ = unit.position + unit.size;
    ++count_;
    return unit_target::sound;
  }
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  std::int32_t count() const { return count_; }
  byte_block take() {
    finish_run();
    return byte_block{std::move(bytes_)};
  }

private:
  /// Bodies are checked where they may come from the disk. What this process has written or checked
  /// is in memory until newer messages push it out.
  body_check check_of(log_position position) const {
    const bool is_fresh =
      position.value >= contents_.checked_from.load(std::memory_order_relaxed)
      && position.value >= contents_.log_end.load(std::memory_order_relaxed) - recent_log_bytes;
    return is_fresh ? body_check::skip : body_check::crc;
  }

  void finish_run() {
    bytes_.insert(bytes_.end(), run_.begin(), run_.end());
    run_ = {};
  }

  const store_contents& contents_;
  const local_queue& queue_;
  const property_filter* condition_; ///< null: none
  const record_selector* selects_;   ///< likewise
  byte_block::bytes bytes_;
  stored_bytes reading_;
  std::span<const std::uint8_t> run_;
  log_position run_end_;
  std::int32_t count_ = 0;
};

/// Units that a pull examines. Retained ones have gaps between their offsets.
struct examined_units {
  std::vector<queue_unit> units;
  std::vector<queue_offset> offsets; ///< of retained units; empty: the units follow each other
  queue_offset end;                  ///< the pull goes on here after all of them
};

caf::expected<examined_units> units_for(const store_contents& contents, const stored_queue& queue,
                                        queue_offset from, queue_offset log_min,
                                        std::int64_t count) {
  examined_units result;
  if (from >= log_min) {
    auto units = queue.units.read(from, static_cast<std::size_t>(count));
    if (!units) return units.error();
    result.end = from + std::ssize(*units);
    result.units = std::move(*units);
    return result;
  }
  result.end = log_min;
  contents.retained.snapshot()->for_each(queue.name, from, [&](const retained_record& one) {
    if (std::ssize(result.units) == count) result.end = std::min(one.offset, log_min);
    if (one.offset >= result.end) return false;
    result.units.push_back(one.unit);
    result.offsets.push_back(one.offset);
    return true;
  });
  return result;
}

/// Fills in the records, the status and the next offset of a pull's response.
void collect(const store_contents& contents, const local_queue& queue, const pull_messages& request,
             const property_filter* condition, const examined_units& from, pulled_messages& reply) {
  record_collector records{contents, queue, condition, request.selects.get()};
  std::int64_t bytes = 0;
  for (const auto& unit : from.units)
    if (unit.size != pre_blank_size && (bytes += unit.size) > request.bytes_max) break;
  records.reserve(static_cast<std::size_t>(std::min<std::int64_t>(bytes, request.bytes_max)));
  bytes = 0;
  reply.next = from.end;
  for (std::size_t i = 0; i < from.units.size(); ++i) {
    const auto& unit = from.units[i];
    const auto offset =
      from.offsets.empty() ? request.from + static_cast<std::int64_t>(i) : from.offsets[i];
    // A lost message has no tags code: it may have been any.
    const bool may_be_lost = unit.tags_code == 0 && contents.damage.any();
    const bool has_wanted_tag = request.filter.accepts(unit.tags_code);
    if (unit.size == pre_blank_size || !(has_wanted_tag || may_be_lost)) continue;
    if (records.count() > 0
        && (records.count() >= request.count_max || bytes + unit.size > request.bytes_max)) {
      reply.next = offset;
      break;
    }
    switch (records.add(unit, offset, has_wanted_tag)) {
      case unit_target::sound: bytes += unit.size; break;
      case unit_target::damaged: reply.damaged.push_back(offset); break;
      case unit_target::gone:
      case unit_target::refused: break;
    }
  }
  reply.count = records.count();
  // Damage is news to a consumer, too: it must not wait for the next message.
  reply.status = reply.count > 0 || !reply.damaged.empty() ? pull_status::found
                                                           : pull_status::no_matched_message;
  reply.records = records.take();
}

/// The first offset that can be read, also from the retained records.
queue_offset first_readable(const store_contents& contents, const stored_queue& queue,
                            queue_offset log_min) {
  const auto unexpired = std::min(queue_offset{queue.first_readable}, queue.units.shown_max());
  if (log_min.value == 0) return unexpired;
  return std::max(
    unexpired,
    std::min(log_min, contents.retained.snapshot()->first(queue.name).value_or(log_min)));
}

} // namespace

wall_time_ms store_view::store_time(log_position position) const {
  const auto found = read_record(*contents_, position);
  return found ? found->record.store_timestamp : 0;
}

wall_time_ms store_view::store_time(const local_queue& queue, queue_offset offset) const {
  const auto found = read_record(*contents_, queue, offset);
  return found ? found->record.store_timestamp : 0;
}

std::optional<std::pair<log_position, std::string>>
store_view::read_body(const local_queue& queue, queue_offset offset) const {
  return cafmq::read_body(*contents_, queue, offset);
}

bool store_view::has_messages() const { return contents_->has_messages(); }

queue_bounds store_view::offsets(const local_queue& queue) const {
  queue_bounds result;
  if (auto found = contents_->queues.find(queue.topic.value, queue.id)) {
    result.min = first_kept(*found);
    if (outlives_segments(queue.topic)) result.min = first_readable(*contents_, *found, result.min);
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
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  return found ? found->units.max() : queue_offset{};
}

queue_offset store_view::shown_max(const local_queue& queue) const {
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  return found ? found->units.shown_max() : queue_offset{};
}

bool store_view::is_cold(const pull_messages& request) const {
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

std::optional<pulled_messages> store_view::read_resident(const pull_messages& request) const {
  if (is_cold(request)) return std::nullopt;
  auto answer = read(request);
  // Damaged messages may be restored first.
  return answer && answer->damaged.empty() ? std::optional{std::move(*answer)} : std::nullopt;
}

caf::expected<pulled_messages> store_view::read(const pull_messages& request,
                                                const property_filter* condition) const {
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
  auto examined_max = std::min(
    reply.max - request.from,
    std::max<std::int64_t>(contents_->opened_with.max_filter_message_size / queue_unit_bytes,
                           request.count_max));
  const auto examined = units_for(*contents_, *found, request.from, log_min, examined_max);
  if (!examined) return examined.error();
  if (const auto far = contents_->old_reads_behind; far > 0 && !examined->units.empty())
    if (contents_->log_end.load(std::memory_order_relaxed) - examined->units.front().position.value
        > far)
      reply.suggested_member = contents_->old_reads_member;
  collect(*contents_, found->name, request, condition, *examined, reply);
  return reply;
}

/// Store times grow with the offsets, but for messages that were stored while the clock was far
/// ahead. These count as stored just before the next that has a sound time.
queue_offset store_view::search(const local_queue& queue, wall_time_ms time,
                                time_boundary boundary) const {
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  if (!found) return {};
  const auto min = first_kept(*found), max = found->units.shown_max();
  if (min == max) return max;
  const auto known = contents_->newest_time.load(std::memory_order_relaxed);
  const auto newest = known != 0 ? known : std::numeric_limits<wall_time_ms>::max() / 2;
  // A damaged message has no time: that of the next one counts.
  const auto time_of = [&](queue_offset offset) {
    return first_store_time(*contents_, queue, offset);
  };
  const auto is_before = [=](wall_time_ms stored) {
    return boundary == time_boundary::lower ? stored < time : stored <= time;
  };
  const auto is_sound = [=](wall_time_ms stored) { return stored <= newest + store_time_lead_max; };
  // The first offset whose store time is at or after `time` (upper: after it).
  auto low = is_before(newest) ? max : min, high = max;
  while (low < high) {
    const auto middle = low + (high - low) / 2;
    auto sound = middle;
    auto stored = time_of(sound);
    if (!is_sound(stored)) {
      sound =
        first_wanted(middle + 1, high, [&](auto offset) { return is_sound(time_of(offset)); });
      if (sound < high) stored = time_of(sound);
    }
    if (sound < high && is_before(stored))
      low = sound + 1;
    else
      high = middle;
  }
  if (boundary == time_boundary::lower) return low;
  return low == min ? min : low + -1;
}

caf::expected<found_messages> store_view::view_message(log_position position) const {
  auto missing = make_error(errc::message_not_found,
                            "no message begins at log position " + std::to_string(position.value));
  if (position.value < 0 || position.value >= contents_->log_end.load(std::memory_order_acquire))
    return missing;
  const auto damaged =
    make_error(errc::message_damaged, "the disk has corrupted the message at log position "
                                        + std::to_string(position.value));
  if (contents_->damage.covers(position)) return damaged;
  auto reading = read_bytes(*contents_, position);
  auto checked = check_record(reading.bytes, body_check::crc);
  if (checked.kind != record_kind::valid || checked.record.position != position) {
    const auto framed = check_record(reading.bytes);
    if (framed.kind != record_kind::valid || framed.record.position != position) return missing;
    contents_->damage.add({position, position + framed.size});
    return damaged;
  }
  if (checked.record.topic == metadata_topic) return missing;
  if (checked.record.born_timestamp == lost_born_time) return damaged;
  if (const auto queue = contents_->queues.find(checked.record.topic, checked.record.queue);
      queue && checked.record.offset.value < queue->first_readable)
    return missing;
  auto bytes = reading.bytes.first(static_cast<std::size_t>(checked.size));
  return found_messages{1, byte_block{{bytes.begin(), bytes.end()}}};
}

caf::expected<found_messages> store_view::query(const query_messages& query) const {
  auto hash = index_hash(java_hash(query.key, java_hash("#", java_hash(query.topic.value))));
  auto count_max = std::clamp(query.count_max, 1, contents_->opened_with.max_msgs_num_batch);
  auto positions =
    contents_->index.find(hash, query.begin, query.end, static_cast<std::size_t>(count_max));
  if (!positions) return positions.error();
  auto retained = contents_->retained.snapshot()->find(hash);
  std::ranges::reverse(retained); // the newest count
  for (const auto position : retained) {
    if (std::ssize(*positions) >= count_max) break;
    const auto place = std::ranges::lower_bound(*positions, position);
    const auto time = store_time(position);
    if ((place == positions->end() || *place != position) && time >= query.begin
        && time <= query.end)
      positions->insert(place, position);
  }
  std::vector<byte_block> newest_first;
  std::size_t size = 0;
  for (auto i = positions->rbegin(); i != positions->rend() && size < key_query_bytes_max; ++i)
    if (const auto one = view_message(*i)) // else its segment has gone
      size += newest_first.emplace_back(one->records).size();
  byte_block::bytes bytes;
  bytes.reserve(size);
  for (auto i = newest_first.rbegin(); i != newest_first.rend(); ++i)
    bytes.insert(bytes.end(), i->data(), i->data() + i->size());
  return found_messages{static_cast<std::int32_t>(newest_first.size()),
                        byte_block{std::move(bytes)}};
}

std::optional<std::chrono::milliseconds> store_view::retention(const local_queue& queue) const {
  const auto found = contents_->queues.find(queue.topic.value, queue.id);
  const std::chrono::milliseconds known{found ? found->retention_ms.load() : -1};
  return known.count() < 0 ? std::nullopt : std::optional{known};
}

bool store_view::is_copy() const { return contents_->is_copy.load(std::memory_order_relaxed); }

queue_offset store_view::codes(const local_queue& queue, queue_offset from,
                               const std::function<void(queue_offset, std::int64_t)>& visit) const {
  const auto end = max(queue);
  const auto read =
    for_each_unit(*contents_, queue, from, [&](queue_offset offset, const queue_unit& unit) {
      visit(offset, unit.tags_code);
      from = offset + 1;
      return from < end;
    });
  return read ? std::max(from, end) : from;
}

topic_deletions store_view::deletions() const { return contents_->deletions.shared(); }

std::vector<local_queue> store_view::queues() const {
  std::vector<local_queue> result;
  for (const auto& queue : contents_->queues.all())
    result.push_back(queue->name);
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
  auto records = contents_->retained.snapshot()->between(begin, end, retained_file_bytes / 2);
  if (records.empty()) return make_error(errc::message_not_found, "no record is retained there");
  return log_piece{begin, byte_block{std::move(records)}, {}, {}, false, {}};
}

bool store_view::is_log_cold(log_position from) const {
  const auto fresh =
    std::max(contents_->checked_from.load(std::memory_order_relaxed),
             contents_->copy_end.load(std::memory_order_relaxed) - recent_log_bytes);
  return from.value < fresh;
}

std::vector<std::pair<log_position, log_position>> store_view::damage() const {
  std::vector<std::pair<log_position, log_position>> result;
  for (const auto& gap : contents_->damage.all())
    result.emplace_back(gap.begin, gap.end);
  return result;
}

std::int64_t store_view::log_epoch() const { return contents_->epochs.newest(); }

wall_time_ms store_view::newest_time() const { return contents_->newest_time; }

wall_time_ms store_view::oldest_time() const { return store_time(contents_->log.begin()); }

queue_offset store_view::first_rewritten(const local_queue& queue, std::int64_t epoch) const {
  auto found = contents_->queues.find(queue.topic.value, queue.id);
  if (!found) return {};
  const auto from = epoch > 0 ? contents_->epochs.rewritten_from(epoch) : std::nullopt;
  // Also what is not shown yet: a former master may have shown it.
  if (!from || planted(bug::forget_to_clamp_offsets)) return found->units.max();
  return end_before(queue, *from);
}

queue_offset store_view::end_before(const local_queue& queue, log_position position) const {
  const auto found = contents_->queues.find(queue.topic.value, queue.id);
  if (!found) return {};
  // Where the units cannot be read, nobody can say which offsets still hold.
  const auto first = found->units.first_at_or_behind(position);
  return first ? *first : found->units.min();
}

} // namespace cafmq

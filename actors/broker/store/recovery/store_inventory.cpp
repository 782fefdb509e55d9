#include "actors/broker/store/recovery/store_inventory.hpp"

#include <algorithm>
#include <bit>
#include <map>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/integrity/key_index_scan.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "actors/rules/retention_time.hpp"
#include "messages/codec/record_checksum.hpp"

namespace cafmq {

namespace {

std::string segment_path(const segmented_log& log, log_position position) {
  return "commitlog/" + segment_name(position.value / log.segment_bytes() * log.segment_bytes());
}

bool is_deleted(const store_contents& contents, const store_checkpoint_contents::queue_range& one) {
  return contents.deletions.covers(one.queue.topic.value, one.end_position + -1);
}

bool is_deleted(const store_contents& contents, log_position position) {
  return contents.deletions.covers(check_record(contents.log.read(position).bytes).record.topic,
                                   position);
}

/// Whether a file that should be full ends early, as an older copy of it does.
bool has_short_file(const store_contents& contents, const consume_queue& units) {
  const auto per_file = contents.config.mapped_file_size_consume_queue / queue_unit_bytes;
  for (auto end = (units.min().value / per_file + 1) * per_file; end < units.max().value;
       end += per_file)
    if (const auto last = units.read({end - 1}, 1);
        last && !last->empty() && last->front().size <= 0)
      return true;
  return false;
}

/// A copy from before a truncation can be long enough, and point to records that are gone.
bool has_stale_units(const consume_queue& units, queue_offset listed_max, log_position listed_end) {
  const auto unlisted = units.read(std::max(listed_max, units.min()), 1);
  return unlisted && !unlisted->empty() && unlisted->front().position < listed_end;
}

bool lacks_unit(const consume_queue& units, const store_checkpoint_contents::queue_range& listed) {
  if (units.max() < listed.max) return true;
  const auto last = units.read(listed.max + -1, 1);
  return last && !last->empty()
         && last->front().position + last->front().size != listed.end_position;
}

/// The start would take such a first unit for an expired one.
bool has_corrupt_front(const store_contents& contents, const consume_queue& units,
                       const store_checkpoint_contents::queue_range& listed) {
  if (listed.min_position < contents.log.begin()) return false;
  const auto first = units.read(listed.min, 1);
  return first && !first->empty()
         && (first->front().position < contents.log.begin() || first->front().size <= 0);
}

/// Whether an intact record at `at` has another unit than its own.
bool contradicts_unit(const store_contents& contents, log_position at) {
  if (contents.damage.covers(at)) return false;
  const auto [kind, size, record] = check_record(contents.log.written(at), body_check::crc);
  if (kind != record_kind::valid || record.position != at) return false;
  const auto queue = contents.queues.find(record.topic, record.queue);
  // A queue that begins later belongs to a recreated topic.
  if (!queue || !takes_offset(record) || record.offset < queue->units.min()
      || queue->units.min() == queue->units.max() || queue->units.min_position() > at)
    return false;
  const auto units = queue->units.read(std::min(record.offset, queue->units.max()), 1);
  if (!units || (!units->empty() && contents.damage.covers(units->front().position))) return false;
  if (units->empty()) return true;
  const auto& unit = units->front();
  // One flipped bit changes one field, and the log then goes on with an indexed record.
  const auto flipped = std::popcount(static_cast<std::uint64_t>(unit.position.value ^ at.value))
                       + std::popcount(static_cast<std::uint32_t>(unit.size ^ size));
  if (flipped != 1) return flipped > 0;
  const auto next = check_record(contents.log.written(at + size), body_check::header);
  if (next.kind != record_kind::valid) return next.kind != record_kind::blank;
  const auto indexed = is_indexed(contents, next.record);
  return indexed && !*indexed;
}

/// After a clean stop, this shows that another broker has run on the store.
bool goes_on_behind(const segmented_log& log, log_position end) {
  return end < log.begin() || check_record(log.written(end)).kind != record_kind::invalid;
}

caf::error check_log_end(const store_contents& contents, store_checkpoint_contents& expected) {
  const auto& log = contents.log;
  if (expected.end <= log.begin()) return {};
  const auto path = segment_path(log, expected.last_record);
  if (expected.end > log.capacity())
    return incomplete_store(contents.directory, path, "is missing or empty");
  auto bytes = log.written(expected.last_record);
  bytes = bytes.first(
    std::min(bytes.size(), static_cast<std::size_t>(expected.end - expected.last_record)));
  if (std::ranges::all_of(bytes, [](std::uint8_t byte) { return byte == 0; }))
    return incomplete_store(contents.directory, path,
                            "is older than the rest of the store: it ends before position "
                              + std::to_string(expected.end.value));
  // A copy from before a truncation has another record there.
  if (const auto other = check_record(log.written(expected.last_record), body_check::crc);
      is_record_at(other, expected.last_record)
      && expected.last_record + other.size != expected.end)
    return incomplete_store(
      contents.directory, path,
      "is older than the rest of the store: it has another record at position "
        + std::to_string(expected.last_record.value));
  const auto last = check_record(bytes, body_check::crc);
  if (!is_record_at(last, expected.last_record))
    if (!is_corrupt_in_place(log, {expected.last_record, expected.end}))
      expected = {}; // recovery reports corruption
  return {};
}

/// Whether a full segment ends in zeros where a queue has a record, as an older copy of it does.
bool lacks_records(const store_contents& contents, log_position segment) {
  const auto bytes = contents.log.written(segment);
  const auto used = std::ssize(without_trailing_zeros(bytes));
  const auto blank = segment + std::max<std::int64_t>(0, used - blank_bytes);
  if (check_record(contents.log.read(blank).bytes).kind == record_kind::blank) return false;
  return std::ranges::any_of(contents.queues.all(), [&](const auto& queue) {
    const auto first = queue->units.first_at_or_behind(segment + used);
    const auto units = queue->units.read(first ? *first : queue->units.max(), 1);
    if (!units || units->empty()) return false;
    const auto position = units->front().position;
    return position >= segment + used && position < segment + contents.log.segment_bytes()
           && !contents.damage.covers(position);
  });
}

caf::error check_full_segments(const store_contents& contents, log_position synced_end) {
  const auto& log = contents.log;
  for (auto at = log.begin(); at + log.segment_bytes() <= synced_end; at = at + log.segment_bytes())
    if (lacks_records(contents, at))
      return incomplete_store(contents.directory, segment_path(log, at),
                              "is older than the rest of the store: its last records are missing");
  return {};
}

caf::error check_retained(const store_contents& contents, const store_manifest& manifest) {
  const auto& files = contents.sealed.retained.files();
  const auto lacks = [&](log_position position) {
    return position < contents.log.begin() && std::ranges::none_of(files, [=](const auto& file) {
             return file->begin() <= position && position < file->end();
           });
  };
  for (const auto begin : manifest.retained) {
    const auto path = retained_log::path_of(begin);
    if (lacks(begin)) return incomplete_store(contents.directory, path, "is missing");
    if (const auto known = manifest.retained_ends.find(begin);
        known != manifest.retained_ends.end() && lacks(known->second + -1))
      return incomplete_store(contents.directory, path, "is older than the rest of the store");
  }
  return {};
}

caf::expected<void> restore_tables(store_contents& contents, const store_manifest& manifest,
                                   std::vector<std::string>& remarks) {
  if (manifest.synced.end.value == 0) return caf::unit;
  if (!manifest.epochs.empty() && contents.epochs.newest() < manifest.epochs.back().number) {
    if (auto restored = contents.epochs.adopt(manifest.epochs); !restored) return restored;
    remarks.emplace_back("epochFileCheckpoint was missing or old, and is restored");
  }
  for (const auto& [topic, log_end] : manifest.deletions) {
    if (log_end <= contents.oldest_position() || log_end > manifest.synced.end
        || contents.deletions.covers(topic.value, log_end + -1))
      continue;
    if (auto added = contents.deletions.add(topic.value, log_end); !added) return added;
    remarks.push_back("config/deletedTopics.json lacked topic " + topic.value
                      + ", and is restored");
  }
  return caf::unit;
}

} // namespace

bool is_corrupt_in_place(const segmented_log& log, const log_gap& place) {
  constexpr std::size_t sector_bytes = 512;
  auto bytes = log.written(place.begin);
  if (place.bytes() <= 0 || std::ssize(bytes) < place.bytes()) return false;
  bytes = bytes.first(static_cast<std::size_t>(place.bytes()));
  const auto one = check_record(bytes, body_check::header);
  if (one.kind != record_kind::valid) return !restored_record(bytes, place.begin).empty();
  return one.size == place.bytes() && one.record.position == place.begin
         && has_checksum(bytes, one.record)
         && std::search_n(bytes.begin(), bytes.end(), sector_bytes, 0) == bytes.end();
}

caf::expected<std::vector<std::string>> check_inventory(store_contents& contents,
                                                        store_manifest& manifest, wall_time_ms now,
                                                        bool has_crashed) {
  std::vector<std::string> remarks;
  const auto& log = contents.log;
  if (log.begin() > manifest.begin) {
    const std::chrono::milliseconds reserved = local_retention(contents.config);
    const auto path = segment_path(log, manifest.begin);
    const auto age = clock_jumps{manifest.clock_jumps}.age(manifest.oldest_modified, now);
    if (age < reserved.count() || has_crashed || !goes_on_behind(log, manifest.synced.end))
      return incomplete_store(contents.directory, path, "is missing");
    remarks.push_back(path + " had expired and was deleted by another program; unread messages, "
                      + "timers, retries and dead letters in it are lost");
  }
  if (auto refused = check_log_end(contents, manifest.synced)) return refused;
  if (auto refused = check_full_segments(contents, manifest.synced.end)) return refused;
  if (auto refused = check_retained(contents, manifest)) return refused;
  if (auto restored = restore_tables(contents, manifest, remarks); !restored)
    return restored.error();
  return remarks;
}

std::string incomplete_folder(const store_contents& contents,
                              const store_checkpoint_contents& expected) {
  const auto folder_of = [](const local_queue& queue) {
    return "consumequeue/" + queue.topic.value + "/" + std::to_string(queue.id.value);
  };
  std::map<local_queue, queue_offset> listed;
  for (const auto& [name, one] : expected.queues) {
    listed.emplace(name, one.max);
    if (one.end_position <= contents.log.begin() || is_deleted(contents, one)) continue;
    const auto queue = contents.queues.find(one.queue.topic.value, one.queue.id);
    const bool lacks_end = !queue || lacks_unit(queue->units, one);
    if (lacks_end || has_corrupt_front(contents, queue->units, one)
        || has_short_file(contents, queue->units)
        || (one.min_position >= contents.log.begin() && queue->units.min() > one.min))
      return folder_of(one.queue);
  }
  for (const auto& queue : contents.queues.all())
    if (const auto max = listed[queue->name];
        queue->units.max() > max && has_stale_units(queue->units, max, expected.end))
      return folder_of(queue->name);
  if (!key_index_scan::has_sound_headers(contents) || !has_listed_keys(contents, expected))
    return "index";
  return {};
}

bool has_listed_keys(const store_contents& contents, const store_checkpoint_contents& expected) {
  const auto ranges = contents.index.ranges();
  // The keys of one record can be in two files, so each end needs a file of its own.
  auto next = ranges.begin();
  for (const auto end : expected.index_ends) {
    if (end < contents.log.begin() || is_deleted(contents, end)) continue;
    next = std::find_if(next, ranges.end(),
                        [end](const auto& one) { return one.first <= end && end <= one.second; });
    if (next == ranges.end()) return false;
    ++next;
  }
  return true;
}

caf::error check_epoch_starts(const store_contents& contents, log_position synced_end) {
  for (const auto& epoch : contents.epochs.all()) {
    const auto at = epoch.start;
    if (at >= contents.log.begin() && at < synced_end && contradicts_unit(contents, at))
      return incomplete_store(
        contents.directory, segment_path(contents.log, at),
        "is older than the rest of the store: it has a truncated record at position "
          + std::to_string(at.value));
  }
  return {};
}

caf::expected<void> restore_expired_queues(store_contents& contents,
                                           const store_checkpoint_contents& expected) {
  auto ends = contents.sealed.retained.snapshot()->ends();
  for (const auto& [name, one] : expected.queues)
    if (one.end_position <= contents.log.begin() && !is_deleted(contents, one))
      ends[name] = std::max(ends[name], one.max);
  for (const auto& [name, end] : ends) {
    const auto queue = contents.queues.find_or_add(name.topic.value, name.id);
    if (queue->units.max() >= end || queue->units.end_position() > contents.log.begin()) continue;
    if (auto begun = queue->units.begin_at(end); !begun) return begun;
  }
  return caf::unit;
}

} // namespace cafmq

#include "actors/broker/metadata_store/metadata_replay.hpp"

#include <algorithm>

#include "messages/codec/crc32.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

/// Any record names the snapshot. Earlier ones are read only because the last may be corrupt.
constexpr std::int64_t records_tried_max = 64;

log_mark mark_of_record(queue_offset offset, const metadata_log::record& record) {
  const auto& body = record.body;
  return {offset + 1, record.position,
          crc32({reinterpret_cast<const std::uint8_t*>(body.data()), body.size()})};
}

bool is_progress(const metadata_entry& entry) {
  return std::holds_alternative<save_offsets>(entry) || std::holds_alternative<pop_changes>(entry);
}

} // namespace

log_mark mark_at(const metadata_log& log, queue_offset end) {
  if (end.value == 0) return {};
  const auto last = log.read(end + -1);
  return last ? mark_of_record(end + -1, *last) : log_mark{end, {-1}};
}

queue_offset newest_snapshot(const metadata_log& log) {
  const auto end = log.end().value;
  for (auto offset = end - 1; offset >= std::max<std::int64_t>(0, end - records_tried_max);
       --offset)
    if (const auto record = log.read({offset}))
      if (const auto part = decode_metadata_part(record->body)) return part->snapshot;
  return no_offset;
}

std::optional<logged_change> change_reader::next() {
  std::optional<logged_change> open;
  std::string text;
  while (next_ < end_) {
    const auto offset = std::exchange(next_, next_ + 1);
    const auto record = log_.read(offset);
    const auto part = record ? decode_metadata_part(record->body) : std::nullopt;
    if (part && part->first == offset) {
      open = logged_change{{}, part->epoch, offset, record->position, {}};
      text.clear();
    }
    if (!part || !open || open->first != part->first) {
      has_gaps_ = true;
      open.reset();
      continue;
    }
    text += part->text;
    open->bytes += record_fixed_bytes_v1 + metadata_topic.size() + record->body.size();
    if (!part->is_last) continue;
    if (auto entries = decode_metadata_change(text)) {
      open->entries = std::move(*entries);
      open->mark = mark_of_record(offset, *record);
      return open;
    }
    has_gaps_ = true;
    open.reset();
  }
  return std::nullopt;
}

std::optional<replayed_log> replay(const metadata_log& log, log_position synced) {
  const auto snapshot = newest_snapshot(log);
  if (snapshot == no_offset) return std::nullopt;
  change_reader reader{log, snapshot};
  auto change = reader.next();
  if (!change || change->first != snapshot) return std::nullopt;
  replayed_log result;
  result.cursor = {change->mark, snapshot, change->position, change->bytes};
  const auto damage = log.first_damage(std::max(synced, change->position));
  for (; change; change = reader.next()) {
    result.is_complete &= !reader.has_gaps() && (!damage || *damage > change->position);
    for (const auto& entry : change->entries)
      if (result.is_complete || !is_progress(entry)) result.tables.apply(entry);
    if (result.is_complete) {
      result.tables.set_log_epoch(change->epoch);
      result.progress_position = change->position;
    }
    result.cursor.mark = change->mark;
    if (change->first != snapshot) result.cursor.bytes_since += change->bytes;
  }
  result.is_complete &= !reader.has_gaps();
  return result;
}

} // namespace cafmq

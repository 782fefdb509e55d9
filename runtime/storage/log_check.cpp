#include "runtime/storage/log_check.hpp"

#include <algorithm>
#include <cstring>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/metadata_json.hpp"
#include "runtime/storage/log_cursor.hpp"

namespace cafmq::inspection {

namespace {

constexpr std::int64_t progress_step_bytes = 16 << 20;

std::string queue_name(std::string_view topic, queue_id queue) {
  return "queue " + std::to_string(queue.value) + " of topic " + std::string{topic};
}

} // namespace

log_check::log_check(const stopped_store& store, findings& found, store_summary& summary)
    : store_(&store), found_(&found), summary_(&summary) {
  if (auto document = read_topics_json(store.content("config/topics.json")))
    topics_ = std::move(document->topics);
}

void log_check::run() {
  const auto& log = store_->log();
  log_cursor cursor{log, body_check::crc};
  auto total = log.end() - log.begin();
  std::int64_t next_progress = 0;
  for (;;) {
    auto step = cursor.next();
    auto done = step.at.value - log.begin();
    if (done >= next_progress) {
      found_->progress(done, total);
      next_progress = done + progress_step_bytes;
    }
    if (step.kind == record_kind::blank) {
      check_blank(step.size, step.at);
    } else if (step.kind == record_kind::valid) {
      ++summary_->records;
      check_record_in_place(step.record, step.at);
    } else if (step.is_damage()) {
      report_damage({step.at, step.end});
    } else {
      summary_->log_end = step.at;
      break;
    }
  }
  found_->progress(total, total);
  report_missing_units();
  check_end(summary_->log_end);
}

void log_check::report_damage(const log_gap& gap) {
  ++damaged_;
  const auto bytes = store_->log().from(gap.begin.value);
  const auto framed = check_record(bytes, body_check::header);
  const bool has_name = framed.kind == record_kind::valid && framed.size == gap.bytes();
  found_->fault("the record in " + store_->log().place(gap.begin.value)
                + " is corrupt, although intact ones follow: "
                + (has_name ? "message " + std::to_string(framed.record.offset.value) + " of "
                                + queue_name(framed.record.topic, framed.record.queue)
                            : std::to_string(gap.bytes()) + " bytes")
                + "; `cafmq store repair` repairs the log");
  if (has_name && takes_offset(framed.record))
    track_of(framed.record).next = framed.record.offset + 1;
}

void log_check::check_record_in_place(const record_view& record, log_position at) {
  if (record.born_timestamp == lost_born_time) {
    if (lost_.empty())
      found_->note(
        "the record in " + store_->log().place(at.value)
        + " is a placeholder for a message that was corrupt and is lost; more are not reported");
    lost_.push_back({at, at + record.size});
    ++damaged_;
  }
  if (record.position != at)
    found_->fault("the record in " + store_->log().place(at.value) + " states the log position "
                  + std::to_string(record.position.value) + " but is at "
                  + std::to_string(at.value));
  if (record.store_timestamp < newest_ && !clock_went_back_) {
    clock_went_back_ = true;
    found_->note("the record in " + store_->log().place(at.value)
                 + " is older than the one before it, by "
                 + std::to_string(newest_ - record.store_timestamp)
                 + " ms: the clock went back; later ones are not reported");
  }
  newest_ = std::max(newest_, record.store_timestamp);
  if (!takes_offset(record) || store_->deletions().covers(record.topic, at)) return;
  auto& track = track_of(record);
  check_order(record, at, track);
  check_unit(record, track);
}

log_check::queue_track& log_check::track_of(const record_view& record) {
  auto [found, is_new] = tracks_.try_emplace(queue_key{record.topic, record.queue});
  if (is_new) {
    auto units = store_->queues().find({{std::string{record.topic}}, record.queue});
    if (units != store_->queues().end()) found->second.units = &units->second;
  }
  return found->second;
}

void log_check::check_order(const record_view& record, log_position at, queue_track& track) {
  // Behind damage it is known which messages are lost, and that is told already.
  const bool may_miss = record.offset > track.next && damaged_ > track.damaged;
  track.damaged = damaged_;
  if (track.records++ == 0 || record.offset == track.next || may_miss) {
    track.next = record.offset + 1;
    return;
  }
  if (record.offset.value == 0) {
    found_->note(queue_name(record.topic, record.queue) + " restarts with the record in "
                 + store_->log().place(at.value) + ": its topic was deleted and created again");
    track.missing = 0;
  } else {
    found_->fault("the record in " + store_->log().place(at.value) + " has offset "
                  + std::to_string(record.offset.value) + " in "
                  + queue_name(record.topic, record.queue) + " where "
                  + std::to_string(track.next.value) + " comes next");
  }
  track.next = record.offset + 1;
}

void log_check::check_unit(const record_view& record, queue_track& track) {
  if (track.units != nullptr && unit_format::is_valid(unit_at(*track.units, record.offset))) {
    if (track.missing > 0)
      found_->fault(queue_name(record.topic, record.queue) + " has no entries for its "
                    + std::to_string(track.missing) + " messages from offset "
                    + std::to_string(track.missing_from.value) + " on");
    track.missing = 0;
    return;
  }
  if (track.missing++ == 0) track.missing_from = record.offset;
}

void log_check::report_missing_units() {
  for (const auto& [key, track] : tracks_)
    if (track.missing > 0 && !was_deleted(key.topic))
      found_->unfinished(queue_name(key.topic, key.queue) + " has no entries for its last "
                         + std::to_string(track.missing) + " messages, from offset "
                         + std::to_string(track.missing_from.value) + " on");
}

/// A deletion by a broker of RocketMQ's takes the queues and nothing else: no file says that the
/// records in the log count no more.
bool log_check::was_deleted(std::string_view topic) const {
  return !topics_.empty() && !topics_.contains({std::string{topic}});
}

void log_check::check_blank(std::int32_t size, log_position at) {
  auto left = static_cast<std::int64_t>(store_->log().from(at.value).size());
  if (size != left)
    found_->fault("the blank record in " + store_->log().place(at.value) + " covers "
                  + std::to_string(size) + " bytes where " + std::to_string(left)
                  + " are left in the file");
}

void log_check::check_end(log_position end) {
  const auto& log = store_->log();
  const auto* last = log.part_at(end.value);
  if (last == nullptr || log.is_unwritten(end.value)) return;
  if (!log.is_unwritten(last->first + log.file_bytes()))
    found_->fault("there is no valid record in " + log.place(end.value)
                  + ", but later files have some; a start would truncate the log there");
  else
    found_->note("the bytes after the last record, in " + log.place(end.value)
                 + ", are not a complete record: a write was interrupted, or they are left over");
}

} // namespace cafmq::inspection

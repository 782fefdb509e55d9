#include "actors/broker/store/recovery/store_recovery.hpp"

#include <algorithm>
#include <optional>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/light/light_queues.hpp"
#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/recovery/redispatch.hpp"
#include "actors/broker/store/recovery/store_inventory.hpp"
#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

/// Where the queues have got to: behind the record of the newest unit.
log_position dispatched_until(const store_contents& contents) {
  log_position end = contents.log.begin();
  for (const auto& queue : contents.queues.all())
    end = std::max(end, queue->units.end_position());
  return end;
}

/// The start of the newest segment whose first record was stored by `time`; the oldest segment when
/// there is none.
log_position newest_segment_before(const segmented_log& log, wall_time_ms time) {
  for (auto index = log.segment_count(); index > 1; --index) {
    log_position start{log.first_of(index - 1)};
    auto first = check_record(log.written(start), body_check::crc);
    if (first.kind == record_kind::valid && first.record.store_timestamp != 0
        && first.record.store_timestamp <= time)
      return start;
  }
  return log.begin();
}

/// The store time of the record that ends at `position`; 0 when no queue knows it.
wall_time_ms store_time_before(const store_contents& contents, log_position position) {
  for (const auto& queue : contents.queues.all())
    if (queue->units.end_position() == position)
      if (const auto last = queue->units.last())
        return check_record(contents.log.written(last->position), body_check::header)
          .record.store_timestamp;
  return 0;
}

/// Where reading begins after a clean exit: behind everything that is known to be dispatched.
log_position dispatched_start(const store_contents& contents, const store_checkpoint& checkpoint) {
  const auto end = std::min(dispatched_until(contents), contents.log.capacity());
  // Without any unit the queues may be gone altogether, and must be made again. Otherwise what lies
  // behind the last unit was deleted, and the checkpoint tells how much of it need not be read.
  if (end == contents.log.begin() || end >= contents.deletions.newest()) return end;
  const auto safe_time = checkpoint.safe_time(contents.config.message_index_enable);
  return std::max(end, newest_segment_before(contents.log, safe_time));
}

/// Before anything is derived from the queues, those go whose deletion a crash has cut short.
caf::expected<void> complete_deletions(store_contents& contents) {
  for (const auto& [topic, log_end] : contents.deletions.all().log_ends)
    if (auto removed = contents.queues.remove_topic(topic, log_end, contents.log.begin()); !removed)
      return removed;
  return caf::unit;
}

/// What it takes at least to store a message.
constexpr std::int64_t least_record_bytes = record_fixed_bytes_v1;
/// So far ahead recovery looks for the next record of a queue.
constexpr int looked_ahead_max = 100'000;

readable_log source_of(const segmented_log& log) {
  return {[&log](log_position at) { return log.written(at); }, log.begin(), log.capacity(),
          log.segment_bytes()};
}

/// Queues and index are about to be made again from before the checkpoint.
caf::expected<void> forget_checkpoint(store_contents& contents, store_checkpoint& checkpoint) {
  if (checkpoint == store_checkpoint{}) return caf::unit;
  auto written = write_checkpoint(contents.directory, nullptr, {});
  if (!written) return written.error();
  if (auto synced = (*written)->sync(); !synced) return synced;
  checkpoint = {};
  return caf::unit;
}

/// Where the queues ended before recovery touched them.
struct former_queue {
  std::shared_ptr<stored_queue> queue;
  queue_offset max;
  log_position end; ///< behind the record of the last unit
};

std::vector<former_queue> former_queues(const store_contents& contents) {
  std::vector<former_queue> result;
  for (const auto& queue : contents.queues.all())
    result.push_back({queue, queue->units.max(), queue->units.end_position()});
  return result;
}

/// Reads the log from one position to its end, and enters each record into queues and index.
/// Damage does not end it: the log ends where nothing sound follows.
class log_walk {
public:
  /// `newest`: store time of the record before `from`; 0: not known.
  /// `last`: the record that ended the log when it was last synced.
  log_walk(store_contents& contents, log_position from, wall_time_ms newest, wall_time_ms now,
           const log_gap& last, bool has_old_units)
      : contents_(contents), last_(last), has_old_units_(has_old_units), newest_(newest),
        source_(source_of(contents.log)),
        check_(contents.config.check_crc_on_recover ? body_check::crc : body_check::skip),
        dispatch_(contents,
                  from == contents.log.begin() ? redispatch::gap::is_damage
                                               : redispatch::gap::loses_units,
                  now) {
    result_.end = result_.checked_from = from;
    // What is still damaged is found again.
    if (check_ == body_check::crc) contents_.damage.confine(contents_.log.begin(), from);
  }

  /// nullopt when units are missing before the start.
  caf::expected<std::optional<recovered_store>> run() {
    while (result_.end < contents_.log.capacity()) {
      const auto bytes = contents_.log.written(result_.end);
      const auto checked = check_record(bytes, check_);
      if (checked.kind == record_kind::blank) {
        const auto next = source_.next_segment(result_.end);
        if (next == contents_.log.capacity())
          break; // the blank is written, the next file is not there yet
        result_.end = next;
        continue;
      }
      auto entered = is_whole(checked, bytes) ? enter(checked.record)
                                              : caf::expected{outcome::is_not_believable};
      if (!entered) return entered.error();
      if (*entered == outcome::entered) {
        if (checked.record.born_timestamp == lost_born_time
            && checked.record.transaction_type() == sys_flag::transaction_rollback)
          nameless_.push_back({result_.end, result_.end + checked.size});
        result_.newest_time = newest_ = checked.record.store_timestamp;
        result_.end = result_.end + checked.size;
        ++result_.records;
      } else if (*entered == outcome::is_not_believable) {
        auto next = log_behind(source_, result_.end, oldest_behind());
        if (!next && result_.end == last_.begin && is_corrupt_in_place(contents_.log, last_))
          next = last_.end;
        if (!next) break; // a torn write, or nothing at all
        entered = pass_over({result_.end, *next});
        result_.end = *next;
      }
      if (*entered == outcome::units_are_missing) return std::optional<recovered_store>{};
    }
    return std::optional{result_};
  }

  /// Queues whose last messages were in damaged bytes keep their end, so that no offset is given to
  /// a second message.
  void restore_ends(const std::vector<former_queue>& former) {
    for (const auto& [queue, max, end] : former) {
      if (queue->units.max() >= max) continue;
      const auto* gap = gap_with(max - queue->units.max(), end + -1);
      if (gap == nullptr || queue->units.end_position() > gap->begin) continue;
      redispatch::enter_lost(*queue, max, *gap);
      // Nothing but the queue's file knows this end: the next crash must find it there.
      static_cast<void>(queue->units.write_out());
    }
  }

private:
  using outcome = redispatch::outcome;

  /// What is older and stands behind damage was cut off by Apache's broker, which leaves it there.
  /// A log that was ours before has no such remains, and its clock may have been set back.
  wall_time_ms oldest_behind() const { return contents_.epochs.newest() == 0 ? newest_ : 0; }

  bool is_whole(const checked_record& checked, std::span<const std::uint8_t> bytes) const {
    return is_record_at(checked, result_.end)
           && (planted(bug::trust_torn_tail) || !has_torn_end(checked, bytes));
  }

  /// Nothing has expired, so a queue that does not begin at 0 has its first messages in damaged
  /// bytes. They keep their places, and another copy may have them.
  void enter_lost_beginning(const record_view& record) {
    const bool may_begin_here = contents_.log.begin().value > 0 || record.offset.value <= 0;
    if (may_begin_here || nameless_.empty() || record.queue.value < 0 || !takes_offset(record)
        || contents_.deletions.covers(record.topic, record.position))
      return;
    const auto* gap = last_gap_behind({0}, record.offset.value);
    if (gap == nullptr) return;
    const auto queue = contents_.queues.find_or_add(record.topic, record.queue);
    if (queue->units.max().value == 0) redispatch::enter_lost(*queue, record.offset, *gap);
  }

  /// Whether the queue's last unit points neither to its record nor to known damage.
  bool has_corrupt_end(const stored_queue& queue) const {
    const auto last = queue.units.last();
    return last && !contents_.damage.covers(last->position)
           && !is_record_of(*last, queue.name, queue.units.max() + -1,
                            contents_.log.written(last->position), body_check::skip);
  }

  caf::expected<outcome> enter(const record_view& record) {
    enter_lost_beginning(record);
    auto entered = dispatch_.enter(record);
    if (!entered || *entered != outcome::is_not_believable || record.offset.value < 0
        || record.queue.value < 0)
      return entered;
    auto queue = contents_.queues.find(record.topic, record.queue);
    if (record.offset < queue->units.max()) {
      if (has_old_units_ && has_corrupt_end(*queue)) return outcome::units_are_missing;
      if (!is_followed_by_next(record)) return entered;
      // The queue began behind damaged messages, which were repaired since.
      if (queue->units.min() == queue->units.max() && record.offset.value > 0)
        return outcome::units_are_missing;
      const auto dropped = redispatch::drop_lost(contents_, *queue, record.offset);
      if (!dropped) return dropped.error();
      if (*dropped) return dispatch_.enter(record);
      if (record.offset.value > 0) return entered;
      if (auto begun = dispatch_.begin_again(record); !begun) return begun.error();
      return outcome::entered;
    }
    const auto missing = record.offset - queue->units.max();
    const auto* gap = last_gap_behind(queue->units.end_position(), missing);
    // The queue's files are old, and the messages since then have expired.
    if (gap == nullptr && queue->units.end_position() <= contents_.log.begin()
        && is_followed_by_next(record))
      return outcome::units_are_missing;
    if (gap == nullptr) return entered;
    redispatch::enter_lost(*queue, record.offset, *gap);
    return dispatch_.enter(record);
  }

  /// What is left of damaged bytes may tell whose message they were. Then it keeps its place in the
  /// queue, and is refused there by name.
  outcome pass_over(const log_gap& gap) {
    contents_.damage.add(gap);
    result_.damaged_bytes += gap.bytes();
    const auto bytes = contents_.log.written(gap.begin);
    const auto part = bytes.first(std::min(bytes.size(), static_cast<std::size_t>(gap.bytes())));
    auto checked = check_record(part, body_check::header);
    std::vector<std::uint8_t> restored;
    if (checked.kind != record_kind::valid || checked.size != gap.bytes()
        || checked.record.position != gap.begin) {
      restored = restored_record(part, gap.begin);
      checked = check_record(restored);
    }
    if (checked.kind == record_kind::valid)
      if (auto entered = enter(checked.record); entered && *entered != outcome::is_not_believable)
        return *entered;
    nameless_.push_back(gap);
    return outcome::entered;
  }

  /// Damaged bytes behind `end` that can have held `count` messages of one queue; null when there
  /// are none. The units of the messages point to the last such gap.
  const log_gap* last_gap_behind(log_position end, std::int64_t count) const {
    std::int64_t bytes = 0;
    for (auto gap = nameless_.rbegin(); gap != nameless_.rend() && gap->begin >= end; ++gap)
      bytes += gap->bytes();
    return bytes / least_record_bytes >= count && bytes > 0 ? &nameless_.back() : nullptr;
  }

  /// The damaged bytes that cover `position` and can have held `count` messages.
  const log_gap* gap_with(std::int64_t count, log_position position) const {
    const auto found = std::find_if(nameless_.begin(), nameless_.end(), [&](const log_gap& gap) {
      return gap.begin <= position && position < gap.end;
    });
    return found != nameless_.end() && found->bytes() / least_record_bytes >= count ? &*found
                                                                                    : nullptr;
  }

  /// An offset that does not continue its queue may be a damaged field: the queue's next record
  /// tells. If none is within reach, the offset is believed.
  bool is_followed_by_next(const record_view& first) const {
    auto at = first.position + first.size;
    for (int looked_at = 0; looked_at < looked_ahead_max && at < source_.end; ++looked_at) {
      const auto checked = check_record(source_.written(at), body_check::header);
      if (checked.kind == record_kind::blank) {
        at = source_.next_segment(at);
        continue;
      }
      if (!is_record_at(checked, at)) {
        const auto next = log_behind(source_, at, oldest_behind());
        if (!next) return true;
        at = *next;
        continue;
      }
      if (checked.record.topic == first.topic && checked.record.queue == first.queue)
        return checked.record.offset == first.offset + 1;
      at = at + checked.size;
    }
    return true;
  }

  store_contents& contents_;
  const log_gap last_;
  const bool has_old_units_;
  wall_time_ms newest_;
  const readable_log source_;
  const body_check check_;
  redispatch dispatch_;
  recovered_store result_;
  std::vector<log_gap> nameless_; // whose messages are not known
};

/// Makes all queues and the index anew from the whole log. What a queue's expired messages were is
/// known to its units alone: where they ended, one goes on that finds nothing in the log.
caf::expected<std::optional<recovered_store>> rebuild(store_contents& contents,
                                                      const std::vector<former_queue>& former,
                                                      wall_time_ms now, const log_gap& last) {
  std::vector<std::pair<std::shared_ptr<stored_queue>, queue_offset>> expired_ends;
  for (const auto& queue : contents.queues.all()) {
    if (queue->units.expire(contents.log.begin())) // else its files cannot be read
      expired_ends.emplace_back(queue, queue->units.min());
    if (auto cleared = queue->units.clear(); !cleared) return cleared.error();
  }
  if (auto cleared = contents.index.truncate({0}); !cleared) return cleared.error();
  log_walk walk{contents, contents.log.begin(), 0, now, last, false};
  auto walked = walk.run();
  if (!walked) return walked;
  for (const auto& [queue, offset] : expired_ends) {
    if (queue->units.max() >= offset) continue;
    if (auto begun = queue->units.begin_at(offset); !begun) return begun.error();
  }
  walk.restore_ends(former);
  return walked;
}

/// Whether a record between the end of the key index and `position` can have keys.
bool index_ends_before(const store_contents& contents, log_position position) {
  const auto source = source_of(contents.log);
  const auto last = contents.index.empty() ? log_position{-1} : contents.index.end_position();
  std::vector<index_key> keys;
  for (auto at = std::max(last, contents.log.begin()); at < position && keys.empty();) {
    const auto checked = check_record(contents.log.written(at), body_check::header);
    if (checked.kind == record_kind::blank) {
      at = source.next_segment(at);
      continue;
    }
    if (!is_record_at(checked, at)) return true;
    if (at > last && has_indexed_keys(contents.config, checked.record))
      dispatch(checked.record, contents.delays, 0, &keys);
    at = at + checked.size;
  }
  return !keys.empty();
}

bool queues_miss_files(const store_contents& contents) {
  const bool nothing_expired = contents.log.begin().value == 0;
  const auto queues = contents.queues.all();
  return std::any_of(queues.begin(), queues.end(), [=](const auto& queue) {
    return queue->units.misses_files() || (nothing_expired && queue->units.min().value > 0);
  });
}

/// A store that has had light queues keeps them without enableLmq, for the messages that it has
/// accepted.
caf::expected<void> open_light_queues(store_contents& contents, log_position log_end) {
  if (!contents.config.enable_lmq) {
    const auto files = contents.directory.files(light_folder);
    if (!files) return files.error();
    if (files->empty()) return caf::unit;
  }
  contents.light = std::make_shared<light_queues>(contents);
  return contents.light->open(log_end);
}

/// Bytes behind the end up to the last one that is not zero.
std::int64_t bytes_behind(const segmented_log& log, log_position end) {
  constexpr std::size_t looked_at_max = 16 * 1024 * 1024;
  auto rest = log.written(end);
  rest = rest.first(std::min(rest.size(), looked_at_max));
  return std::ssize(without_trailing_zeros(rest));
}

caf::expected<void> cut_log(store_contents& contents, last_exit exit, log_position former_end,
                            recovered_store& result) {
  const auto stale_bytes = bytes_behind(contents.log, result.end);
  // Records that are lost whole leave nothing behind, except in their queues.
  if (exit == last_exit::crash)
    result.cut_bytes =
      stale_bytes > 0 ? stale_bytes : std::max<std::int64_t>(0, former_end - result.end);
  // What lies behind may look like records, and must not be found by a later recovery.
  // The log may end earlier than at a clean stop, if its last bytes were damaged.
  const bool has_rest = stale_bytes > 0 || contents.damage.covers(result.end)
                        || contents.log.capacity() - result.end > contents.log.segment_bytes();
  if (exit == last_exit::crash || result.records > 0 || has_rest)
    if (auto cut = contents.log.truncate(result.end); !cut) return cut.error();
  // Nor by one after a power cut. A disk that fails here is told of by the first flush.
  if (stale_bytes > 0 && result.end < contents.log.capacity())
    for (const auto& file : contents.log.files_between(result.end, contents.log.capacity()))
      static_cast<void>(file->sync());
  return caf::unit;
}

/// The queues' files may lack the newest units, and may have some that were not synced.
void note_lost_end(const std::vector<former_queue>& former, log_position synced_end,
                   recovered_store& result) {
  std::int64_t count = 0;
  for (const auto& [queue, max, end] : former)
    if (end > result.end && end <= synced_end && queue->name.topic.value != metadata_topic)
      count += std::max<std::int64_t>(max - queue->units.max(), 0);
  result.lost_until = synced_end;
  result.lost_messages = std::max<std::int64_t>(count, 1);
}

} // namespace

bool ends_soundly(const store_contents& contents) {
  const auto end = dispatched_until(contents);
  for (const auto& queue : contents.queues.all()) {
    if (queue->units.end_position() != end) continue;
    const auto last = queue->units.last();
    if (!last || last->position < contents.log.begin() || contents.damage.covers(last->position))
      continue;
    const auto bytes = contents.log.written(last->position);
    const auto checked = check_record(bytes, body_check::crc);
    return is_record_at(checked, last->position) && !has_torn_end(checked, bytes);
  }
  return true;
}

caf::expected<recovered_store> recover(store_contents& contents, last_exit exit,
                                       store_checkpoint& checkpoint, wall_time_ms now,
                                       const store_checkpoint_contents& expected, bool lacks_keys) {
  const auto synced_end = checkpoint.synced_end;
  if (auto completed = complete_deletions(contents); !completed) return completed.error();
  if (auto restored = restore_expired_queues(contents, expected); !restored)
    return restored.error();
  const auto former = former_queues(contents);
  const auto former_end = dispatched_until(contents);
  const log_gap last{expected.last_record, expected.end};
  const bool had_listed_keys = has_listed_keys(contents, expected);
  auto start = contents.log.begin();
  const auto vouched_until =
    newest_segment_before(contents.log, checkpoint.safe_time(contents.config.message_index_enable));
  if (exit == last_exit::clean) {
    start = dispatched_start(contents, checkpoint);
    if (start < vouched_until)
      if (auto forgotten = forget_checkpoint(contents, checkpoint); !forgotten)
        return forgotten.error();
  } else if (!contents.log.empty()) {
    start = vouched_until;
    for (const auto& queue : contents.queues.all())
      if (auto cut = queue->units.truncate(start); !cut) return cut.error();
    if (auto cut = contents.index.truncate(start); !cut) return cut.error();
  }
  // The walk adds keys to an older copy of the index, which then ends where it should.
  lacks_keys = lacks_keys || (!had_listed_keys && index_ends_before(contents, start));
  caf::expected<std::optional<recovered_store>> walked{std::nullopt};
  if (!queues_miss_files(contents)) {
    log_walk walk{contents, start, store_time_before(contents, start), now, last, true};
    walked = walk.run();
    if (walked && *walked) walk.restore_ends(former);
  }
  auto lacking = walked ? incomplete_folder(contents, expected) : std::string{};
  if (lacking.empty() && lacks_keys) lacking = "index";
  if (walked && (!*walked || !lacking.empty())) {
    if (auto forgotten = forget_checkpoint(contents, checkpoint); !forgotten)
      return forgotten.error();
    walked = rebuild(contents, former, now, last);
  }
  if (!walked) return walked.error();
  if (auto refused = check_epoch_starts(contents, expected.end)) return refused;
  auto result = *walked;
  result->rebuilt_for = lacking;
  if (result->newest_time == 0) result->newest_time = store_time_before(contents, result->end);
  if (auto cut = cut_log(contents, exit, former_end, *result); !cut) return cut.error();
  if (synced_end > result->end) note_lost_end(former, synced_end, *result);
  contents.damage.confine(contents.log.begin(), result->end);
  // New messages may come to stand where a power cut took some that were deleted.
  if (auto confined = contents.deletions.confine(contents.oldest_position(), result->end);
      !confined)
    return confined.error();
  for (const auto& queue : contents.queues.all()) {
    if (auto cut = queue->units.truncate(result->end); !cut) return cut.error();
    if (auto expired = queue->units.expire(contents.log.begin()); !expired) return expired.error();
    if (auto removed = queue->units.remove_expired_files(); !removed) return removed.error();
    queue->next = queue->units.max();
    queue->units.rest();
  }
  if (auto opened = open_light_queues(contents, result->end); !opened) return opened.error();
  return *result;
}

} // namespace cafmq

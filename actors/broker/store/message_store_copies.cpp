#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/light/light_queues.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/recovery/redispatch.hpp"
#include "actors/broker/store/recovery/store_inventory.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/codec/text_checksum.hpp"
#include "messages/metadata_log.hpp"

// A store whose log has copies on other members, or is one itself.

namespace cafmq {

namespace {

caf::error misfit(log_position at) {
  return make_error(errc::store_corrupt, "the other replica's data at log position "
                                           + std::to_string(at.value)
                                           + " does not continue this log");
}

/// The master has given offsets out again. Messages that have them and are sound here have to go:
/// the log is copied anew from there.
caf::expected<void> free_offsets(store_contents& contents, stored_queue& queue,
                                 const record_view& next) {
  const auto dropped = redispatch::drop_lost(contents, queue, next.offset);
  if (!dropped) return dropped.error();
  if (*dropped) return caf::unit;
  if (const auto same = queue.units.read(next.offset, 1); same && !same->empty()) {
    const auto& unit = same->front();
    contents.damage.add({unit.position, unit.position + unit.size});
    // However far back it is.
    contents.doubtful_from = std::min(contents.doubtful_from.load(), unit.position.value);
  }
  return misfit(next.position);
}

/// Whether `free_offsets` has given up a message from `from` on. The master has it only damaged.
bool has_replaced_message(const store_contents& contents, log_position from) {
  return std::ranges::any_of(contents.damage.all(), [&](const log_gap& gap) {
    if (gap.begin < from) return false;
    const auto bytes = contents.log.written(gap.begin);
    const auto checked = check_record(bytes, body_check::crc);
    return is_record_at(checked, gap.begin) && !has_torn_end(checked, bytes);
  });
}

/// The one flipped bit in which the common records differ from the master's, if that is all.
std::optional<log_position> flipped_bit_in_common(const store_contents& contents,
                                                  const begin_copy& how) {
  const auto from = how.keep_until + -how.common_bytes;
  const auto reading = contents.log.read(from);
  const auto own = reading.bytes.first(static_cast<std::size_t>(how.common_bytes));
  const std::string before{own.begin(), own.end()};
  auto after = before;
  if (!correct_by_crc(after, how.common_crc)) return std::nullopt;
  return from + (std::ranges::mismatch(before, after).in1 - before.begin());
}

} // namespace

caf::expected<void> message_store::lead(std::int64_t epoch) {
  assert(!has_burst());
  if (auto confined = contents_->deletions.confine(contents_->oldest_position(), visible_);
      !confined)
    return confined;
  contents_->damage.confine(begin(), visible_); // a copy that ended early may have noted more
  if (auto begun = contents_->epochs.begin_next(begin(), visible_, epoch); !begun) return begun;
  is_copy_ = false;
  contents_->is_copy = false;
  assert(contents_->epochs.newest() >= epoch);
  return caf::unit;
}

caf::expected<void> message_store::begin_copy(const cafmq::begin_copy& how) {
  assert(!has_burst());
  if (!are_ordered(how.epochs) || how.begin.value < 0
      || std::ranges::any_of(how.queue_starts,
                             [](const auto& one) { return one.offset.value < 0; }))
    return make_error(errc::invalid_parameter, "the master describes an impossible log");
  if (!how.is_anew && how.keep_until < begin()) return unavailable("the common part has expired");
  // A full slave still follows a new master, which needs it to admit consumers.
  const bool may_begin_full = contents_->has_tier() || (!how.is_anew && has_space_left());
  if (auto reason = copy_refusal(); reason && (repair_.is_due() || !may_begin_full))
    return unavailable(*reason);
  if (!how.is_anew && how.common_bytes > 0
      && crc_before(*contents_, how.keep_until, how.common_bytes) != how.common_crc
      && sound_before(*contents_, how.keep_until, how.common_bytes) == how.common_bytes) {
    // Records beyond the end of a clean stop may be from an older copy of the segment.
    const bool has_grown = recovered_.records > 0 && recovered_.rebuilt_for.empty();
    const bool is_in_doubt = recovered_.exit == last_exit::crash || has_grown;
    const auto flipped = flipped_bit_in_common(*contents_, how);
    // A zero may be a byte that the crash left unwritten.
    if (!flipped || (is_in_doubt && contents_->log.read(*flipped).bytes.front() == 0)) {
      if (is_in_doubt) doubt_end(how);
      return make_error(errc::store_corrupt, "this log and the master's differ before position "
                                               + std::to_string(how.keep_until.value)
                                               + ", although they should be replicas of one log");
    }
    // D33: without a record checksum nobody knows which copy is right, so both stay as they are.
    log::error("log-damaged", "this log and the master's differ in one bit at log position ",
               *flipped,
               ", in a record of release 1.2 or earlier. Compare the replicas' logs "
               "there, and empty the store of the one that differs from the others");
  }
  if (auto saved = set_acknowledges_all(false); !saved) return saved;
  if (!how.is_anew && has_undone_deletion(how)) return copy_afresh(how);
  // An end without messages is usually dropped, but a site that was left has confirmed its changes.
  if (!how.is_anew && !how.epochs.empty() && is_metadata_from(how.keep_until)
      && generation_of(how.epochs.back().number) > generation_of(contents_->epochs.newest())
      && has_operator_changes(*contents_, how.keep_until, acknowledged_))
    if (auto kept = set_aside_end(*contents_, how.keep_until, visible_, true); !kept) return kept;
  auto changed = how.is_anew ? begin_anew(how) : cut_back(how);
  catalog_.cancel_read();
  if (how.is_anew || view_->max(catalog_queue()) < catalog_.read_until())
    catalog_.reload(catalog_end());
  if (!changed) return changed;
  if (auto confined = confine_deletions(how); !confined) return confined;
  is_copy_ = true;
  contents_->is_copy = true;
  if (auto adopted = contents_->epochs.adopt(how.epochs); !adopted) return adopted;
  // A start would take newer epochs in the manifest for a sign that their own file is old.
  if (!manifest_.epochs.empty() && manifest_.epochs.back().number > contents_->epochs.newest())
    if (auto saved = save_manifest(); !saved) return saved;
  return copy_deletions(how.deletions);
}

/// A crash can leave old bytes in a record, and older ones have no checksum. The next try to copy
/// begins before the last record, the one after it twice as far back.
void message_store::doubt_end(const cafmq::begin_copy& how) {
  const auto doubted = std::max<std::int64_t>(1, visible_ - how.keep_until);
  auto from = how.keep_until + -how.common_bytes;
  for (auto at = from; at <= how.keep_until + -doubted;) {
    from = at;
    const auto checked = check_record(contents_->log.read(at).bytes);
    if (checked.kind != record_kind::valid) break;
    at = at + checked.size;
  }
  if (from >= recovered_.checked_from) contents_->doubtful_from = from.value;
}

/// No file may vouch any more for what lies at or after `end`.
caf::expected<void> message_store::prepare_truncation(log_position end) {
  if (!forget_checkpoint())
    return make_error(errc::io_error, "the checkpoint of the store cannot be written");
  acknowledged_ = std::min(acknowledged_, end);
  *sealing_ = sealing_progress{};
  manifest_.synced = {};
  contents_->repeats.expect_truncation(end);
  if (auto saved = save_manifest(std::min(end, begin()), {INT64_MAX}); !saved) return saved;
  return contents_->sealed.retained.remove_from(std::min(end, begin()));
}

/// The log goes last: what a crash leaves is the log as it was, whose end is cut off again later.
caf::expected<void> message_store::cut_back(const cafmq::begin_copy& how) {
  const auto end = how.keep_until;
  if (end >= visible_ || planted(bug::keep_diverged_end)) return caf::unit;
  assert(end >= begin());
  if ((!how.is_redundant || has_replaced_message(*contents_, end)) && !is_metadata_from(end))
    if (auto kept =
          set_aside_end(*contents_, end, visible_, how.may_be_acknowledged || end < acknowledged_);
        !kept)
      return kept;
  if (auto prepared = prepare_truncation(end); !prepared) return prepared;
  for (const auto& queue : contents_->queues.all()) {
    if (auto cut = queue->units.truncate(end); !cut) return cut;
    queue->next = queue->units.max();
  }
  if (auto cut = contents_->index.truncate(end); !cut) return cut;
  if (contents_->light)
    if (auto cut = contents_->light->truncate(end); !cut) return cut;
  if (auto cut = contents_->log.truncate(end); !cut) return cut;
  contents_->damage.confine(begin(), end);
  truncate_hidden(end);
  go_on_at(end);
  // A power failure must not bring the records back under the master's epochs, which are saved
  // next.
  for (const auto& file :
       contents_->log.files_between(end, std::min(end + 1, contents_->log.capacity())))
    if (auto synced = file->sync(); !synced) return fail_writing(synced.error());
  return caf::unit;
}

/// Unconfirmed messages before `end` stay hidden, and the confirmation of `end` shows them.
void message_store::truncate_hidden(log_position end) {
  for (auto& [burst_end, queues] : hidden_) {
    burst_end = std::min(burst_end, end);
    for (auto& [name, max] : queues)
      if (const auto queue = contents_->queues.find(name.topic.value, name.id))
        max = std::min(max, queue->units.max());
  }
}

/// The source of a copy keeps its tombstones for an hour. After a longer pause, or with another
/// source, a key that was copied may have been deleted without a trace.
log_position message_store::resumable_until(const cafmq::begin_copy& how) const {
  constexpr std::chrono::minutes pause_max{30};
  if (retained_copied_at_ && steady_now_ - *retained_copied_at_ < pause_max
      && how.epochs == contents_->epochs.all())
    return {INT64_MAX};
  for (const auto& file : contents_->sealed.retained.files())
    for (const auto& section : file->sections())
      if (!outlives_segments(section.queue.topic)) return file->begin();
  return {INT64_MAX};
}

/// Without epochs a log is no copy of anything: a start after a crash in here begins anew again.
caf::expected<void> message_store::begin_anew(const cafmq::begin_copy& how) {
  // An empty copy of the same log keeps the retained records that it has fetched so far.
  const auto own_epochs = contents_->epochs.all();
  const bool is_resumed = visible_ == begin() && begin() <= how.begin && !own_epochs.empty()
                          && std::ranges::count(how.epochs, own_epochs.back()) > 0;
  if (!is_resumed && !how.is_redundant && contents_->has_messages()) {
    // The master has expired the common part, or moved it to the tier. A resend would revive it.
    const auto common = how.keep_until;
    caf::expected<void> kept = caf::unit;
    if (common.value <= 0 || common < begin() || common >= how.begin)
      kept =
        set_aside_all(*contents_, visible_, how.may_be_acknowledged || acknowledged_.value > 0);
    else if (!is_metadata_from(common))
      kept = set_aside_end(*contents_, common, visible_,
                           how.may_be_acknowledged || common < acknowledged_);
    if (!kept) return kept;
  }
  manifest_.begin = std::max(begin(), how.begin);
  if (auto prepared = prepare_truncation(is_resumed ? begin() : log_position{}); !prepared)
    return prepared;
  if (const auto kept = resumable_until(how); kept < contents_->sealed.retained.end()) {
    if (auto saved = save_manifest(kept, {INT64_MAX}); !saved) return saved;
    if (auto removed = contents_->sealed.retained.remove_from(kept); !removed) return removed;
  }
  if (auto adopted = contents_->epochs.adopt({}); !adopted) return adopted;
  if (auto cleared = contents_->queues.clear(); !cleared) return cleared;
  if (auto cleared = contents_->index.truncate({0}); !cleared) return cleared;
  if (contents_->light)
    if (auto cleared = contents_->light->begin_at(how.begin); !cleared) return cleared;
  if (auto cleared = contents_->log.clear(); !cleared) return cleared;
  contents_->repeats.truncate({0});
  const log_position all{INT64_MAX};
  if (auto forgotten = contents_->deletions.confine(all, all); !forgotten) return forgotten;
  contents_->damage.confine(how.begin, how.begin);
  for (const auto& start : how.queue_starts) {
    auto queue = contents_->queues.find_or_add(start.queue.topic.value, start.queue.id);
    if (auto begun = queue->units.begin_at(start.offset); !begun) return begun;
    queue->next = start.offset;
  }
  if (auto added = contents_->log.add_segment(how.begin); !added) return added;
  hidden_.clear();
  go_on_at(how.begin);
  synced_ = checkpoint_end_ = manifest_.begin = how.begin;
  contents_->sealed.retained.set_deletions({});
  manifest_.synced = list_contents(*contents_); // the log cannot tell where its queues begin
  return save_manifest();
}

void message_store::go_on_at(log_position end) {
  writer_.start_at(end);
  contents_->repeats.truncate(end);
  visible_ = looked_at_disk_ = end;
  synced_ = std::min(synced_, end);
  checkpoint_end_ = std::min(checkpoint_end_, end);
  contents_->doubtful_from = INT64_MAX;
  auto& integrity = *contents_->integrity;
  // A log that begins anew has nothing in common with the one that a scan has read.
  integrity.truncated_to = std::min(integrity.truncated_to.load(), end == begin() ? 0 : end.value);
  contents_->copy_end.store(end.value, std::memory_order_release);
  const auto shown = hidden_.empty() ? end.value : std::min(end.value, contents_->log_end.load());
  contents_->log_end.store(shown, std::memory_order_release);
  contents_->checked_from.store(std::min(contents_->checked_from.load(), end.value));
  assert(hidden_.empty() || hidden_.back().first <= visible_);
  find_messages_end();
}

/// The messages of expired segments and of deleted topics count, too.
void message_store::find_messages_end() {
  auto end = begin();
  for (const auto& queue : contents_->queues.all())
    if (queue->name.topic.value != metadata_topic) end = std::max(end, queue->units.end_position());
  for (const auto& [topic, log_end] : contents_->deletions.all().log_ends)
    end = std::max(end, log_end);
  contents_->messages_end = std::min(end, visible_).value;
}

bool message_store::is_metadata_from(log_position position) const {
  return messages_end() <= position
         && std::ranges::none_of(contents_->damage.all(),
                                 [=](const log_gap& gap) { return gap.end > position; });
}

log_extent message_store::extent() const {
  auto result = extent_of(*contents_);
  result.acknowledged =
    is_metadata_from(messages_end()) ? std::min(acknowledged_, messages_end()) : acknowledged_;
  result.synced = synced_;
  return result;
}

caf::expected<log_position> message_store::append_retained(std::span<const std::uint8_t> records) {
  assert(!has_burst());
  auto& retained = contents_->sealed.retained;
  const auto from = std::min(retained.end(), begin());
  const auto all = records;
  auto end = from;
  retained_file_writer file{contents_->delays};
  for (auto one = check_record(records); one.kind == record_kind::valid;
       one = check_record(records)) {
    const auto position = one.record.position;
    if (position < end || position + one.size > begin()) return misfit(position);
    // A replica with a log has copied all that it needs. What it lacks since, it has compacted.
    const auto queue =
      visible_ > begin() ? contents_->queues.find(one.record.topic, one.record.queue) : nullptr;
    if (!contents_->deletions.covers(one.record.topic, position) && !(queue && queue->is_compacted))
      file.add(position, records);
    end = position + one.size;
    records = records.subspan(static_cast<std::size_t>(one.size));
  }
  if (file.empty()) return end;
  const auto change = retained.write(from, end, file);
  if (!change) return change.error();
  if (auto installed = retained.install(*change); !installed) return installed.error();
  if (contents_->light)
    if (auto added = contents_->light->add_retained(all.first(all.size() - records.size())); !added)
      return added.error();
  retained_copied_at_ = steady_now_;
  if (contents_->sealed.tier.catalog()->sequence == 0) catalog_.rewind(); // it may be among them
  return end;
}

/// What frees a full disk comes through the log: a lower retention, a topic's deletion or the
/// tier's next catalog. So a replica uses half of the rest of its disk to get there.
std::optional<std::string> message_store::copy_refusal() const {
  auto reason = refusal();
  if (reason && !repair_.is_due()
      && 2 * disk_used_percent() <= 100 + contents_->config.disk_space_warning_level_ratio)
    return std::nullopt;
  return reason;
}

caf::expected<void> message_store::append_copy(const log_piece& piece, wall_time_ms now) {
  if (auto reason = copy_refusal(); reason && !fits_full_disk(piece)) return unavailable(*reason);
  if (piece.from != writer_.end())
    return make_error(errc::invalid_parameter, "the replicated data continues at log position "
                                                 + std::to_string(piece.from.value)
                                                 + ", but this log ends at "
                                                 + std::to_string(writer_.end().value));
  copied_queue_ = nullptr;
  const auto appended = append_piece(piece, now);
  const auto written = commit(); // the writer has only borrowed the piece
  return appended ? written : appended;
}

caf::expected<void> message_store::append_piece(const log_piece& piece, wall_time_ms now) {
  for (auto bytes = piece.bytes.span(); !bytes.empty();) {
    const auto left = contents_->log.capacity() - writer_.end();
    if (piece.is_damaged) return append_damaged(bytes, left);
    const auto checked = check_record(bytes, body_check::crc);
    if (checked.kind == record_kind::blank && checked.size == left && left > 0) {
      if (auto closed = writer_.close_segment(); !closed) return fail_writing(closed.error());
      return caf::unit;
    }
    const bool fits =
      is_record_at(checked, writer_.end())
      && checked.size + blank_bytes <= (left == 0 ? contents_->log.segment_bytes() : left);
    // A record can be corrupt outside of its body.
    if (const auto framed =
          checked.kind == record_kind::invalid ? check_record(bytes) : checked_record{};
        framed.kind == record_kind::valid && !matches_checksum(bytes, framed.record)) {
      const auto corrupt = bytes.first(static_cast<std::size_t>(framed.size));
      if (auto appended = append_damaged(corrupt, left); !appended) return appended;
      bytes = bytes.subspan(corrupt.size());
      continue;
    }
    if (!fits) return misfit(writer_.end());
    const auto size = static_cast<std::size_t>(checked.size);
    if (auto appended = append_record(checked.record, bytes.first(size), now); !appended)
      return appended;
    bytes = bytes.subspan(size);
  }
  return caf::unit;
}

caf::expected<void> message_store::append_record(const record_view& record,
                                                 std::span<const std::uint8_t> bytes,
                                                 wall_time_ms now) {
  if (!contents_->deletions.covers(record.topic, record.position)) {
    if (auto found = find_copied_queue(record, now); !found) return found;
    burst_.add(record);
  } else if (contents_->light) {
    contents_->light->stage(record); // its offsets in light queues stay taken
  }
  if (auto room = writer_.make_room(record.size); !room) return fail_writing(room.error());
  next_store_time(record.store_timestamp);
  writer_.append_borrowed(bytes);
  return caf::unit;
}

/// What the disk of the other copy has damaged takes its place here, too: positions must not move.
caf::expected<void> message_store::append_damaged(std::span<const std::uint8_t> bytes,
                                                  std::int64_t left) {
  if (left == 0) {
    if (auto room = writer_.make_room(0); !room) return fail_writing(room.error());
    left = contents_->log.capacity() - writer_.end();
  }
  if (std::ssize(bytes) > left) return misfit(writer_.end());
  contents_->damage.add({writer_.end(), writer_.end() + std::ssize(bytes)});
  writer_.append(bytes);
  return caf::unit;
}

/// Sees to it that the record is the next one of its queue.
caf::expected<void> message_store::find_copied_queue(const record_view& record, wall_time_ms now) {
  if (record.offset.value < 0 || record.queue.value < 0) return misfit(record.position);
  const bool is_same = copied_queue_ && copied_queue_->name.topic.value == record.topic
                       && copied_queue_->name.id == record.queue;
  if (!is_same) copied_queue_ = contents_->queues.find_or_add(record.topic, record.queue);
  auto& queue = *copied_queue_;
  const bool is_next = record.offset == queue.next || !takes_offset(record);
  if (!is_next) {
    // What follows changes the queue at once, so that everything before must have been entered.
    if (auto written = commit(); !written) return written;
    published_early_ = publish(now);
    if (repair_.is_broken()) return unavailable(*refusal());
    const bool is_empty = queue.units.min() == queue.units.max();
    if (record.offset < queue.next) {
      // Its topic was deleted and made again, or it began behind damage that is now copied again.
      auto freed = record.offset.value > 0 && !is_empty ? free_offsets(*contents_, queue, record)
                                                        : queue.units.clear();
      if (!freed) return freed;
    } else {
      const auto gap = damage_behind(queue.units.end_position(), record.position);
      // A queue may begin behind 0 also because its first messages have expired.
      const auto room = gap ? gap->bytes() / static_cast<std::int64_t>(record_fixed_bytes_v1) : 0;
      if (!is_empty && !gap) return misfit(record.position);
      if (!is_empty || room >= record.offset - queue.units.max())
        redispatch::enter_lost(queue, record.offset, *gap);
    }
    // A corrupt unit can mislead the truncation of the queue.
    if (const auto end = queue.units.max(); end != record.offset && end != queue.units.min())
      return misfit(record.position);
    queue.next = record.offset;
  }
  if (!is_same || !is_next) burst_.begin(copied_queue_);
  return caf::unit;
}

/// The last damaged bytes between two positions: there the messages were that are missing.
std::optional<log_gap> message_store::damage_behind(log_position from, log_position to) const {
  std::optional<log_gap> last;
  for (const auto& gap : contents_->damage.all())
    if (gap.begin >= from && gap.end <= to) last = gap;
  return last;
}

void message_store::show_published(std::vector<advanced_queue>& advanced) {
  if (holds_back_) {
    assert(hidden_.empty() || hidden_.back().first <= visible_);
    hidden_.emplace_back(visible_, std::exchange(advanced, {}));
    return;
  }
  contents_->log_end.store(visible_.value, std::memory_order_release);
  acknowledged_ = visible_;
}

std::vector<advanced_queue> message_store::confirm(log_position end) {
  // A replica that starts with a full disk gets no new record whose confirmation would say so.
  catalog_.confirm(end);
  std::vector<advanced_queue> shown;
  for (; !hidden_.empty() && hidden_.front().first <= end; hidden_.pop_front()) {
    for (const auto& [name, max] : hidden_.front().second) {
      if (const auto queue = contents_->queues.find(name.topic.value, name.id))
        queue->units.show_until(max);
      shown.push_back({name, max});
    }
    contents_->log_end.store(hidden_.front().first.value, std::memory_order_release);
    acknowledged_ = hidden_.front().first;
    assert(acknowledged_ <= visible_);
  }
  // Without this, a crash would leave a log that an empty master may replace.
  if (!shown.empty() && manifest_.acknowledged.value == 0) static_cast<void>(save_manifest());
  return shown;
}

} // namespace cafmq

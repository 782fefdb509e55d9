#include "actors/broker/metadata_store/metadata_history.hpp"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <utility>

#include "config/planted_bug.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

/// After a gap the log may be older than the tables, which have it from a checkpoint. At the same
/// version they have the change that the gap hides.
metadata_tables::parts newer_parts(const replayed_log& log, const metadata_tables& tables,
                                   log_position known) {
  if (log.is_complete) return {};
  return {log.tables.topics_version().counter > tables.topics_version().counter,
          log.tables.groups_version().counter > tables.groups_version().counter,
          log.progress_position >= known};
}

} // namespace

void metadata_history::open(metadata_tables& tables, checkpoint_files& files) {
  using enum checkpoint_files::file;
  if (!has_log()) return;
  cursor_.mark = mark_at(log_, log_.end());
  is_foreign_ =
    std::ranges::any_of(checkpoint_files::all, [&](auto which) { return files.is_foreign(which); });
  const auto counts = [&](auto which) {
    return files.is_foreign(which) || files.mark_of(which) == cursor_.mark;
  };
  // The offsets are written after a sync. If their last record is gone, they count too much.
  auto known = files.mark_of(offsets).value_or(log_mark{});
  if (known.end > log_.end()) known = {};
  auto log = replay(log_, known.position);
  has_skipped_ = log ? !log->is_complete : log_.end().value > 0;
  if (!log) return;
  auto taken = newer_parts(*log, tables, known.position);
  taken = {taken.topics && !counts(topics), taken.groups && !counts(groups),
           taken.progress && !counts(offsets)};
  if (!taken.progress && !is_foreign_ && log->is_complete) tables.take_unfiled(log->tables);
  if (taken.topics || taken.groups || taken.progress || is_foreign_)
    tables.take(std::move(log->tables), taken);
  if (taken.topics) files.note_changed(topics);
  if (taken.groups) files.note_changed(groups);
  if (taken.progress) files.note_changed(offsets);
}

std::optional<log_mark> metadata_history::mark() const {
  return has_log() && !is_foreign_ ? std::optional{cursor_.mark} : std::nullopt;
}

queue_offset metadata_history::valid_snapshot() const {
  if (!has_log()) return no_offset;
  if (is_leading_) return is_exact_ ? cursor_.snapshot : log_.end();
  return is_foreign_ ? no_offset : std::max(newest_snapshot(log_), queue_offset{0});
}

void metadata_history::note(metadata_entry entry) {
  if (is_leading_ && !is_ahead_)
    pending_.push_back(std::move(entry));
  else
    note_unlogged();
}

void metadata_history::note_unlogged() {
  pending_.clear();
  is_exact_ = false;
  is_ahead_ = true;
}

void metadata_history::note_foreign() {
  note_unlogged();
  is_foreign_ = true;
  master_snapshot_.reset();
}

bool metadata_history::take_over(metadata_tables& tables) {
  master_snapshot_.reset();
  if (!has_log()) return false;
  progress done;
  const auto end = mark_at(log_, log_.end());
  const bool is_current = is_exact_ && apply_new(tables, done);
  const bool is_replayed = !is_current && !is_foreign_ && (cursor_.mark != end || has_skipped_)
                           && !planted(bug::skip_logged_metadata) && replay_into(tables);
  // What is behind the last complete change stays unfinished.
  cursor_.mark = end;
  has_skipped_ = false;
  return is_replayed || !done.entries.empty();
}

void metadata_history::set_leading(bool is_leading) {
  if (!is_leading && !pending_.empty()) note_unlogged();
  is_leading_ = is_leading && has_log();
}

void metadata_history::require_replay(log_position kept_from) {
  if (is_leading_ && (!is_exact_ || cursor_.snapshot_position < kept_from)) note_unlogged();
  watch_damage();
}

void metadata_history::watch_damage() {
  if (is_leading_ && is_exact_ && log_.first_damage(cursor_.snapshot_position)) note_unlogged();
}

metadata_history::append metadata_history::begin_append(const metadata_tables& tables,
                                                        const metadata_change& more) {
  assert(is_leading_);
  append next{log_.end(), {}};
  next.is_snapshot =
    !is_exact_ || cursor_.bytes_since >= std::max(replay_bytes_min, cursor_.snapshot_bytes);
  had_pending_ = !pending_.empty();
  auto change = std::exchange(pending_, {});
  if (next.is_snapshot) change = tables.snapshot();
  change.insert(change.end(), more.begin(), more.end());
  const auto text = encode_metadata_change(change);
  const auto former = is_exact_ ? cursor_.snapshot : newest_snapshot(log_);
  for (std::size_t at = 0; at < text.size(); at += log_.record_bytes_max) {
    const bool is_last = text.size() - at <= log_.record_bytes_max;
    next.bodies.push_back(encode_metadata_part(
      {next.is_snapshot && is_last ? next.first : former, next.first, is_last, tables.log_epoch(),
       std::string_view{text}.substr(at, log_.record_bytes_max)}));
  }
  return next;
}

std::size_t metadata_history::end_append(const append& done, bool is_written) {
  if (!is_written) {
    if (had_pending_) note_unlogged();
    return 0;
  }
  std::size_t bytes = 0;
  for (const auto& body : done.bodies)
    bytes += record_fixed_bytes_v1 + metadata_topic.size() + body.size();
  const auto mark = mark_at(log_, done.first + std::ssize(done.bodies));
  if (!done.is_snapshot) {
    cursor_.mark = mark;
    cursor_.bytes_since += bytes;
    return bytes;
  }
  cursor_ = {mark, done.first, mark_at(log_, done.first + 1).position, bytes};
  is_exact_ = true;
  is_foreign_ = is_ahead_ = false;
  return bytes;
}

bool metadata_history::is_truncated() const {
  return cursor_.mark.end > log_.end() || mark_at(log_, cursor_.mark.end) != cursor_.mark;
}

metadata_history::progress metadata_history::catch_up(metadata_tables& tables) {
  progress done;
  if (!has_log() || is_leading_ || planted(bug::skip_logged_metadata)) return done;
  const bool was_exact = is_exact_;
  if (!master_snapshot_ || (is_exact_ && apply_new(tables, done))) return done;
  if (newest_snapshot(log_) < *master_snapshot_) return done;
  // The master's periodic snapshots change little, so the broker gets only the differences.
  const bool compares = was_exact && !is_truncated();
  auto former = compares ? tables.definitions() : metadata_tables::definition_tables{};
  // A gap stays until the log is repaired or has another snapshot; the next call tries again.
  done.is_replayed = replay_into(tables);
  if (!done.is_replayed) return done;
  done.lists_definitions = compares;
  if (compares)
    std::ranges::move(tables.changes_since(std::move(former)), std::back_inserter(done.entries));
  return done;
}

/// False: that is not enough, and the tables are not exact any more.
bool metadata_history::apply_new(metadata_tables& tables, progress& done) {
  if (planted(bug::skip_logged_metadata)) return true;
  is_exact_ = !is_truncated() && newest_snapshot(log_) == cursor_.snapshot;
  for (change_reader reader{log_, cursor_.mark.end}; is_exact_;) {
    auto change = reader.next();
    is_exact_ = !reader.has_gaps();
    if (!change || !is_exact_) break;
    for (auto& entry : change->entries)
      if (tables.apply(entry)) done.entries.push_back(std::move(entry));
    tables.set_log_epoch(change->epoch);
    cursor_.mark = change->mark;
    cursor_.bytes_since += change->bytes;
    done.bytes += change->bytes;
  }
  return is_exact_;
}

/// False: the log has no snapshot that can be read, and nothing has changed.
bool metadata_history::replay_into(metadata_tables& tables) {
  const bool has_lost_records = is_truncated();
  const auto known = has_lost_records ? log_position{} : cursor_.mark.position;
  auto log = replay(log_, known);
  if (!log) return false;
  const auto taken = newer_parts(*log, tables, known);
  tables.take(std::move(log->tables), taken);
  is_exact_ = log->is_complete;
  is_ahead_ = has_skipped_ = !is_exact_;
  is_foreign_ &= !is_exact_;
  // Else the next replay must not take the corrupt bytes for older than the tables.
  if (is_exact_ || has_lost_records) cursor_ = is_exact_ ? log->cursor : metadata_cursor{};
  return true;
}

} // namespace cafmq

#include "actors/broker/store/integrity/store_scan.hpp"

#include <algorithm>
#include <new>
#include <sstream>
#include <utility>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/integrity/retained_repair.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/record_checksum.hpp"

namespace cafmq {

namespace {

constexpr const char* scan_position_path = "scanPosition";
/// With many queues, nearly each record needs a read of its own from another file.
constexpr std::int32_t unit_reads_per_step_max = 256;

/// The file is only a hint: the log may have been truncated or replaced since it was written. So
/// the result is the start of the segment, unless a record is proven to begin at the saved
/// position.
scan_position saved_scan_position(const store_contents& contents) {
  const auto stored = contents.directory.read_small(scan_position_path);
  scan_position saved;
  std::istringstream{stored ? stored->value_or("") : ""} >> saved.log.value >> saved.slots;
  const auto at = saved.log;
  if (at <= contents.log.begin() || at.value > contents.log_end || saved.slots < 0) return {};
  if (at.value == contents.log_end) return saved;
  if (const auto found = read_record(contents, at); found && found->record.position == at)
    if (const auto indexed = is_indexed(contents, found->record); indexed && *indexed) return saved;
  return {.log = {at.value - at.value % contents.log.segment_bytes()}};
}

/// Otherwise the resident memory of an idle broker would grow to the size of its log.
void release(const segmented_log& log, log_position from, log_position to) {
  while (from < to) {
    const auto [bytes, file] = log.read(from);
    if (bytes.empty()) return;
    file->release(bytes.first(std::min(bytes.size(), static_cast<std::size_t>(to - from))));
    from = from + std::ssize(bytes);
  }
}

} // namespace

store_scan::store_scan(std::shared_ptr<store_contents> contents, bool resumes)
    : contents_(std::move(contents)),
      committed_(resumes ? saved_scan_position(*contents_) : scan_position{}),
      resumed_at_(committed_.log),
      has_saved_position_(resumed_at_.value > 0), end_{contents_->log_end.load()},
      keys_(contents_->index, committed_) {
  contents_->integrity->truncated_to = INT64_MAX;
}

/// A failed write only makes the next start repeat more.
std::function<void()> store_scan::position_saver() {
  has_saved_position_ = !was_over_;
  if (was_over_)
    return
      [contents = contents_] { static_cast<void>(contents->directory.remove(scan_position_path)); };
  return [contents = contents_,
          text = std::to_string(committed_.log.value) + " " + std::to_string(committed_.slots)] {
    static_cast<void>(contents->directory.write_small(scan_position_path, text));
  };
}

void store_scan::step(std::int64_t budget) {
  budget_ = budget;
  unit_reads_ = 0;
  try {
    while (phase_ == phase::retained && budget_ > 0)
      scan_retained_file();
    if (phase_ == phase::log && budget_ > 0) scan_log();
    if (phase_ == phase::key_slots && keys_.finish(budget_)) phase_ = phase::complete;
  } catch (const std::bad_alloc&) {
    phase_ = phase::abandoned;
  }
  bytes_read_ = budget - budget_;
  contents_->integrity->count_entries(keys_.take_repairs(), "index");
}

void store_scan::scan_retained_file() {
  const auto retained = contents_->sealed.retained.snapshot();
  const auto found = std::ranges::upper_bound(retained->files(), next_, {}, &retained_file::end);
  if (found == retained->files().end()) {
    next_ = std::max(resumed_at_, contents_->log.read_begin());
    phase_ = phase::log;
    return;
  }
  const auto& file = **found;
  repair_retained_index(*contents_, file.begin(), file.end());
  verify_retained(*contents_, file.begin(), file.end());
  file.release();
  budget_ -= file.bytes();
  next_ = file.end();
}

void store_scan::scan_log() {
  const auto deletions = contents_->deletions.shared();
  const bool has_keys = contents_->opened_with.message_index_enable;
  // The slots follow from the entries before the resumed position, even if no record is left.
  if (has_keys && next_ == resumed_at_ && next_.value > 0 && !keys_.compare(next_, {}, budget_))
    return;
  std::vector<index_key> keys;
  const auto visit = [&](std::span<const std::uint8_t> bytes, const record_view& record) {
    if (budget_ <= 0 || unit_reads_ == unit_reads_per_step_max) return false;
    const bool is_deleted = deletions.covers(record.topic, record.position);
    keys.clear();
    // Only a checksum proves that the record, and not the index, has the right keys.
    if (has_keys && !is_deleted && has_checksum(bytes, record))
      dispatch(record, contents_->delays, java_hash("#", java_hash(record.topic)), &keys);
    if (has_keys && !keys_.compare(record.position, keys, budget_)) return false;
    if (!is_deleted && takes_offset(record)) compare_unit(bytes, record);
    budget_ -= record.size;
    return true;
  };
  const auto from = std::max(next_, contents_->log.read_begin());
  next_ = for_each_logged(*contents_, next_, end_, body_check::crc, visit,
                          [&](const log_gap& gap) { gaps_.push_back(gap); });
  release(contents_->log, from, next_);
  if (next_ >= end_) phase_ = phase::key_slots;
}

void store_scan::compare_unit(std::span<const std::uint8_t> bytes, const record_view& record) {
  constexpr std::size_t window_units = 128, windows_max = 4'096;
  auto queue = contents_->queues.find(record.topic, record.queue);
  if (!queue) return;
  if (windows_.size() == windows_max && !windows_.contains(queue.get())) windows_.clear();
  auto& window = windows_.try_emplace(queue.get(), unit_window{queue}).first->second;
  if (record.offset < window.from || record.offset - window.from >= std::ssize(window.units)) {
    auto read = queue->units.read(record.offset, window_units);
    ++unit_reads_;
    if (!read || read->empty() || record.offset < queue->units.min()) return;
    window.from = record.offset;
    window.units = std::move(*read);
    budget_ -= std::ssize(window.units) * queue_unit_bytes;
  }
  const auto& known = window.units[static_cast<std::size_t>(record.offset - window.from)];
  if (known == unit_of(*contents_, bytes, record, known)) return;
  if (const auto current = queue->units.read(record.offset, 1); current && !current->empty())
    verify_unit(*contents_, *queue, record.offset, current->front(), record.position);
}

std::int64_t store_scan::commit() {
  auto& integrity = *contents_->integrity;
  const log_position truncated{integrity.truncated_to.exchange(INT64_MAX)};
  const auto gaps = std::exchange(gaps_, {});
  if (truncated < (phase_ == phase::retained ? resumed_at_ : next_)) {
    phase_ = phase::abandoned;
    was_over_ = true;
    return bytes_read_;
  }
  was_over_ = is_over();
  if (phase_ != phase::retained) committed_ = {next_, keys_.compared_slots()};
  end_ = std::min(end_, truncated);
  for (const auto& gap : gaps)
    if (gap.begin >= contents_->log.begin() && !is_sound_at(*contents_, gap.begin))
      contents_->damage.add(gap);
  // What an earlier process has compared may have been corrupted since.
  if (phase_ != phase::retained && resumed_at_.value == 0)
    integrity.compared_until = std::max(integrity.compared_until.load(), next_.value);
  return bytes_read_;
}

} // namespace cafmq

#include "actors/broker/store/integrity/key_index_scan.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "actors/broker/store/indexes/key_index_format.hpp"

namespace cafmq {

key_index_scan::key_index_scan(key_index& index, scan_position from)
    : index_(index), from_(from.log), compared_slots_(from.slots) {
  const std::lock_guard lock{index_.mutex_};
  truncations_ = index_.truncations_;
}

index_file* key_index_scan::current_file() {
  has_ended_ |= truncations_ != index_.truncations_;
  const auto found = std::ranges::find(index_.files_, name_, &key_index::named_file::name);
  return has_ended_ || found == index_.files_.end() ? nullptr : found->index.get();
}

bool key_index_scan::open_next_file() {
  const std::lock_guard lock{index_.mutex_};
  auto next = std::ranges::upper_bound(index_.files_, name_, {}, &key_index::named_file::name);
  if (next == index_.files_.end()) return false;
  for (auto later = std::next(next); later != index_.files_.end() && later->index->count_ > 1
                                     && later->index->begin_position_ < from_.value;
       ++later)
    next = later;
  if (!name_.empty()) compared_slots_ = 0;
  name_ = next->name;
  file_ = next->index->file();
  next_ = 1;
  verified_blocks_ = index_format::slot_blocks(index_.config_);
  changed_blocks_.try_emplace(name_);
  slots_.clear();
  return true;
}

void key_index_scan::renew_checksums() {
  for (const auto& [name, blocks] : std::exchange(changed_blocks_, {})) {
    name_ = name;
    for (const auto block : blocks) {
      const std::lock_guard lock{index_.mutex_};
      auto* file = current_file();
      if (file == nullptr || file->range_of(block).bytes == 0) continue;
      if (const auto crc = file->read_crc(file->range_of(block))) file->checksums_.set(block, *crc);
      file->has_unsaved_checksums = true;
    }
    const std::lock_guard lock{index_.mutex_};
    if (auto* file = current_file())
      file->has_unsaved_checksums |= std::exchange(file->checksums_.has_wrong_slots, false);
  }
}

void key_index_scan::verify_blocks(std::int32_t last_entry) {
  while (verified_blocks_ <= index_format::block_of_entry(index_.config_, last_entry))
    verify_block(verified_blocks_++);
}

/// Its bytes are charged when they are compared, which follows at once.
void key_index_scan::verify_block(std::size_t block) {
  std::unique_lock lock{index_.mutex_};
  if (current_file() == nullptr) return;
  const auto file = std::ranges::find(index_.files_, name_, &key_index::named_file::name)->index;
  const auto range = file->range_of(block);
  if (range.bytes == 0) return;
  lock.unlock();
  const auto crc = file->read_crc(range);
  if (!crc || *crc == range.crc) return;
  lock.lock();
  if (range.crc != index_checksums::unknown || range != file->range_of(block)) {
    changed_blocks_[name_].insert(block);
  } else if (current_file() != nullptr) {
    file->checksums_.set(block, *crc);
    file->has_unsaved_checksums = true;
  }
}

bool key_index_scan::read_ahead(std::int64_t& budget) {
  using namespace index_format;
  constexpr std::int32_t read_count_max = 4'096;
  while (ahead_.size() < 2 && !has_ended_) {
    const auto first = next_ + static_cast<std::int32_t>(ahead_.size());
    std::int32_t count = 0;
    bool is_last = false;
    {
      const std::lock_guard lock{index_.mutex_};
      is_last = index_.files_.empty() || index_.files_.back().name == name_;
      has_unwritten_ = index_.files_.empty() || !index_.waiting_.empty();
      if (const auto* file = current_file()) {
        count = std::min(read_count_max, file->written_ - first);
        has_unwritten_ |= !file->tail_.empty();
        begin_time_ = file->begin_time_;
        end_position_ = file->end_position_;
      }
    }
    if (count <= 0 && (is_last || !ahead_.empty())) break;
    if (budget <= 0) return false;
    if (count <= 0) {
      if (!compare_slots(budget)) return false;
      if (!open_next_file()) break;
      continue;
    }
    verify_blocks(first + count - 1);
    std::vector<std::uint8_t> bytes(static_cast<std::size_t>(count * entry_bytes));
    has_ended_ |= !file_->read(entry_at(index_.config_, first), bytes);
    budget -= std::ssize(bytes);
    for (std::size_t at = 0; at < bytes.size(); at += entry_bytes)
      ahead_.push_back(decode_entry(bytes.data() + at));
  }
  if (has_ended_) ahead_.clear();
  return true;
}

/// Whether the position of the next entry is out of order, and so must not hold up the others.
bool key_index_scan::is_misplaced() const {
  const auto position = ahead_.front().position;
  return position > end_position_ || (ahead_.size() > 1 && ahead_[1].position < position);
}

key_index_scan::entry key_index_scan::take_entry() {
  using namespace index_format;
  const auto taken = ahead_.front();
  ahead_.pop_front();
  slots_.resize(static_cast<std::size_t>(index_.config_.slots));
  auto& newest = slots_[static_cast<std::size_t>(slot_of(index_.config_, taken.hash))];
  if (taken.older != newest) write_field(next_, older_in_entry, newest);
  newest = next_++;
  return taken;
}

/// It is not synced: the next scan repeats what a power failure undoes.
void key_index_scan::write_field(std::int32_t number, std::int64_t field, std::int32_t value) {
  const auto at = index_format::entry_at(index_.config_, number) + field;
  changed_blocks_[name_].insert(index_format::block_of_entry(index_.config_, number));
  std::array<std::uint8_t, sizeof value> bytes{};
  store_big_endian(bytes.data(), value);
  const std::lock_guard lock{index_.mutex_};
  if (current_file() != nullptr) count_repair(static_cast<bool>(file_->write(at, bytes)));
}

bool key_index_scan::compare(log_position position, std::span<const index_key> keys,
                             std::int64_t& budget) {
  using namespace index_format;
  for (;; take_entry()) {
    if (!read_ahead(budget)) return false;
    if (ahead_.empty() || (ahead_.front().position >= position.value && !is_misplaced())
        || ahead_.front().position == position.value)
      break;
  }
  std::vector missing(keys.begin(), keys.end());
  auto unlimited = INT64_MAX; // within a record
  while (!ahead_.empty() && (ahead_.front().position <= position.value || is_misplaced())
         && !missing.empty()) {
    const auto one = take_entry();
    const auto key = std::ranges::find(missing, one.hash, &index_key::hash);
    if (one.position == position.value && key != missing.end()) {
      const auto seconds =
        std::clamp<std::int64_t>((key->store_time - begin_time_) / 1'000, 0, INT32_MAX);
      // Apache's first entry counts from the end of the previous file.
      if (one.seconds != seconds && (next_ > 2 || one.seconds < 0))
        write_field(next_ - 1, seconds_in_entry, static_cast<std::int32_t>(seconds));
      missing.erase(key);
    }
    if (!missing.empty()) read_ahead(unlimited);
  }
  if (!has_ended_ && (!ahead_.empty() || !has_unwritten_))
    for (const auto& key : missing)
      add_missing(key);
  return true;
}

/// More keys are missing only if messageIndexEnable was off for a while.
void key_index_scan::add_missing(const index_key& key) {
  constexpr std::size_t added_max = 100'000;
  const std::lock_guard lock{index_.mutex_};
  const auto [first, last] = index_.repaired_.equal_range(key.hash);
  if (current_file() == nullptr || key.position.value < index_.files_.front().index->begin_position_
      || std::any_of(first, last,
                     [&](const auto& one) { return one.second.position == key.position; }))
    return;
  if (index_.repaired_.size() >= added_max) return count_repair(false);
  index_.repaired_.emplace(key.hash, key);
  index_.has_unsaved_repairs_ = true;
  ++repairs_;
}

bool key_index_scan::finish(std::int64_t& budget) {
  if (!ahead_.empty()) { // these are newer than the scan, and were not compared with the log
    auto& blocks = changed_blocks_[name_];
    blocks.erase(blocks.upper_bound(index_format::block_of_entry(index_.config_, next_)),
                 blocks.end());
  }
  while (!ahead_.empty())
    take_entry();
  if (!compare_slots(budget)) return false;
  // A resumed pass has not compared all of its first file with the log.
  if (from_.value > 0 && !changed_blocks_.empty()) changed_blocks_.erase(changed_blocks_.begin());
  if (!has_failed_repairs_) renew_checksums();
  return true;
}

void key_index_scan::count_repair(bool has_succeeded) {
  repairs_ += has_succeeded ? 1 : 0;
  has_failed_repairs_ |= !has_succeeded;
}

bool key_index_scan::compare_slots(std::int64_t& budget) {
  using namespace index_format;
  std::array<std::int32_t, slots_per_page> page{};
  std::array<std::uint8_t, slots_per_page * slot_bytes> bytes{};
  while (compared_slots_ < std::ssize(slots_)) {
    if (budget <= 0) return false;
    const auto first = compared_slots_;
    verify_block(block_of_slot(first));
    const auto count =
      static_cast<std::size_t>(std::min(slots_per_page, index_.config_.slots - first));
    compared_slots_ += static_cast<std::int32_t>(count);
    budget -= std::ssize(bytes);
    std::unique_lock lock{index_.mutex_};
    const auto* file = current_file();
    if (file == nullptr) break;
    const auto entries = file->count_;
    if (file->slots_) {
      std::copy_n(file->slots_.get() + first, count, page.begin());
      lock.unlock();
    } else {
      lock.unlock();
      if (!file_->read(slot_at(first), std::span{bytes}.first(count * slot_bytes))) break;
      for (std::size_t i = 0; i < count; ++i)
        page[i] = load_big_endian<std::int32_t>(bytes.data() + i * slot_bytes);
    }
    if (std::equal(page.data(), page.data() + count, slots_.data() + first)) continue;
    for (std::size_t i = 0; i < count; ++i)
      if (page[i] < next_ || page[i] >= entries) // else it is new, and the next scan compares it
        repair_slot(first + static_cast<std::int32_t>(i), page[i]);
  }
  return true;
}

void key_index_scan::repair_slot(std::int32_t slot, std::int32_t stored) {
  const auto right = slots_[static_cast<std::size_t>(slot)];
  if (stored == right) return;
  std::array<std::uint8_t, sizeof right> bytes{};
  store_big_endian(bytes.data(), right);
  const std::lock_guard lock{index_.mutex_};
  auto* file = current_file();
  if (file == nullptr || (stored >= next_ && stored < file->count_)) return;
  if (!file->slots_) {
    changed_blocks_[name_].insert(index_format::block_of_slot(slot));
    count_repair(static_cast<bool>(file_->write(index_format::slot_at(slot), bytes)));
  } else if (file->slots_[static_cast<std::size_t>(slot)] == stored) {
    file->set_slot(slot, right);
    ++repairs_;
  }
}

bool key_index_scan::has_sound_headers(const store_contents& contents) {
  using namespace index_format;
  const auto& index = contents.index;
  const auto position_in = [&](const index_file& file, std::int32_t number) {
    if (number >= file.written_ && number < file.count_)
      return file.tail_[static_cast<std::size_t>(number - file.written_)].position;
    std::array<std::uint8_t, entry_bytes> bytes{};
    static_cast<void>(file.file_->read(entry_at(index.config_, number), bytes));
    return decode_entry(bytes.data()).position;
  };
  // A truncation knows the time only from the seconds of an entry.
  const auto fits = [&](std::int64_t position, wall_time_ms time, wall_time_ms error_max) {
    const auto one = check_record(contents.log.written({position}), body_check::header);
    return one.kind != record_kind::valid
           || (time <= one.record.store_timestamp
               && time >= one.record.store_timestamp - error_max);
  };
  return std::ranges::all_of(index.files_, [&](const key_index::named_file& named) {
    const auto& file = *named.index;
    if (file.count_ == 1) return file.end_time_ == 0 || position_in(file, 1) == 0;
    return position_in(file, 1) == file.begin_position_
           && position_in(file, file.count_ - 1) == file.end_position_
           && fits(file.begin_position_, file.begin_time_, 0)
           && (file.end_time_ == file.begin_time_ || fits(file.end_position_, file.end_time_, 999));
  });
}

} // namespace cafmq

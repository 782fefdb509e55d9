#include "actors/broker/store/log/segmented_log.hpp"

#include <algorithm>
#include <cassert>

namespace cafmq {

namespace {

/// Advice to change the setting only where it would help: all files have that size, and their names
/// agree with it.
std::string advice_on_size(const std::vector<store_directory::listed_file>& files,
                           std::int64_t found, std::int64_t configured) {
  std::size_t segments = 0;
  bool fits_all = found > 0, names_fit_setting = true;
  for (const auto& one : files)
    if (const auto first = segment_offset(one.name); first && one.size > 0) {
      ++segments;
      fits_all = fits_all && one.size == found && *first % found == 0;
      names_fit_setting = names_fit_setting && *first % configured == 0;
    }
  const auto other_size =
    "the store was written with another size; set mappedFileSizeCommitLog=" + std::to_string(found);
  const std::string truncated = "the file has been truncated; restore it from a backup, or empty "
                                "the store if another replica has the messages";
  if (!fits_all) return truncated;
  const bool is_unclear = segments == 1 && names_fit_setting && found < configured;
  return is_unclear ? truncated + ". If the setting has changed instead, " + other_size
                    : other_size;
}

} // namespace

segmented_log::segmented_log(store_directory& directory, std::string folder,
                             std::int64_t segment_bytes)
    : directory_(directory), folder_(std::move(folder)), segment_bytes_(segment_bytes) {}

caf::expected<void> segmented_log::load() {
  auto listed = directory_.files(folder_);
  if (!listed) return listed.error();
  for (auto i = listed->begin(); i != listed->end(); ++i) {
    auto first = segment_offset(i->name);
    if (!first) continue;
    auto path = path_of(*first);
    // It was made ahead, and its size has not reached the disk.
    if (std::all_of(i, listed->end(), [](const auto& one) { return one.size == 0; })) {
      if (auto removed = directory_.remove(path); !removed) return removed.error();
      continue;
    }
    if (i->size != segment_bytes_)
      return make_error(errc::store_corrupt,
                        directory_.description() + "/" + path + " has " + std::to_string(i->size)
                          + " bytes, mappedFileSizeCommitLog says " + std::to_string(segment_bytes_)
                          + ": " + advice_on_size(*listed, i->size, segment_bytes_));
    if (!segments_.empty() && *first != segments_.back().first + segment_bytes_)
      return make_error(errc::store_corrupt, directory_.description() + "/" + path
                                               + " does not follow the previous file; "
                                               + path_of(segments_.back().first + segment_bytes_)
                                               + " is missing");
    auto file = directory_.open(path);
    if (!file) return file.error();
    if (auto appended = append_segment(*first, std::move(*file)); !appended) return appended;
  }
  publish();
  return caf::unit;
}

log_position segmented_log::begin() const {
  return {segments_.empty() ? 0 : segments_.front().first};
}

log_position segmented_log::capacity() const {
  return {segments_.empty() ? 0 : segments_.back().first + segment_bytes_};
}

bool segmented_log::ask_for_next(log_position end) {
  const auto next = capacity();
  return !empty() && next - end <= segment_bytes_ / 2
         && next_wanted_.exchange(next.value) != next.value;
}

void segmented_log::make_next() {
  const std::lock_guard lock{next_mutex_};
  const auto wanted = next_wanted_.load();
  if (wanted < 0 || wanted == next_made_) return;
  next_made_ = wanted;
  is_next_named_ = static_cast<bool>(directory_.create(path_of(wanted), 0));
}

caf::expected<void> segmented_log::drop_next() {
  const std::lock_guard lock{next_mutex_};
  next_wanted_ = -1;
  is_next_named_ = false;
  if (next_made_ < 0) return caf::unit;
  auto removed = directory_.remove(path_of(next_made_));
  if (removed) next_made_ = -1;
  return removed;
}

caf::expected<void> segmented_log::add_segment(log_position start, naming name) {
  const auto first = segments_.empty() ? start.value : capacity().value;
  const std::lock_guard lock{next_mutex_};
  next_wanted_ = -1;
  if (is_next_named_ && next_made_ == first) name = naming::by_next_sync; // which need not come
  auto file = directory_.create(path_of(first), segment_bytes_, name);
  if (!file) return file.error();
  next_made_ = -1;
  if (auto appended = append_segment(first, std::move(*file)); !appended) return appended;
  publish();
  return caf::unit;
}

caf::expected<void> segmented_log::append_segment(std::int64_t first, store_file_ptr file) {
  if (auto mapped = file->map(); !mapped) return mapped;
  auto flusher_file = directory_.open(path_of(first));
  if (!flusher_file) return flusher_file.error();
  segments_.push_back({first, std::move(file), std::move(*flusher_file)});
  return caf::unit;
}

caf::expected<void> segmented_log::write(log_position at, std::span<const std::uint8_t> bytes) {
  measured_ = nullptr;
  if (at < begin() || at >= capacity()) // after a truncation that an I/O error has cut short
    return make_error(errc::io_error, "no segment holds log position " + std::to_string(at.value));
  auto& target = segments_[static_cast<std::size_t>((at - begin()) / segment_bytes_)];
  if (at.value - target.first + std::ssize(bytes) > segment_bytes_)
    return make_error(errc::io_error, "a write at log position " + std::to_string(at.value)
                                        + " would cross the end of its segment");
  return target.file->write(at.value - target.first, bytes);
}

segmented_log::zero_range segmented_log::take_range_ahead(log_position end,
                                                          std::int64_t sync_bytes) {
  // Zeros cost time per byte, and save time per sync. Small syncs occur between large ones, too.
  constexpr std::int64_t small_sync_bytes = std::int64_t{64} * 1024;
  usual_sync_bytes_ += (sync_bytes - usual_sync_bytes_) / 16;
  if (usual_sync_bytes_ >= small_sync_bytes) return {};
  // One sync writes each step and its metadata, so a larger one would delay that sync.
  const auto step = std::min<std::int64_t>(1 << 20, segment_bytes_ / 16);
  const auto from = std::max(written_ahead_, end);
  if (empty() || from - end >= step / 2 || from >= capacity()) return {};
  written_ahead_ = std::min(from + step, capacity());
  const auto& last = segments_.back();
  if (from.value < last.first) return {};
  return {last.file, from.value - last.first, written_ahead_.value - last.first};
}

std::vector<store_file_ptr>
segmented_log::handles_between(log_position from, log_position to,
                               store_file_ptr log_segment::*handle) const {
  std::vector<store_file_ptr> result;
  if (from >= to) return result;
  for (const auto& segment : segments_)
    if (segment.first < to.value && segment.first + segment_bytes_ > from.value
        && segment.*handle != nullptr)
      result.push_back(segment.*handle);
  return result;
}

std::vector<store_file_ptr> segmented_log::files_between(log_position from, log_position to) const {
  return handles_between(from, to, &log_segment::file);
}

std::vector<store_file_ptr> segmented_log::flusher_files_between(log_position from,
                                                                 log_position to) const {
  return handles_between(from, to, &log_segment::flusher_file);
}

void segmented_log::release_flusher_files(log_position synced) {
  bool any = false;
  for (std::size_t i = 0; i + 1 < segments_.size(); ++i)
    if (segments_[i].flusher_file && segments_[i].first + segment_bytes_ <= synced.value) {
      segments_[i].flusher_file = nullptr;
      any = true;
    }
  if (any) publish(); // what readers share holds them, too
}

caf::expected<void> segmented_log::truncate(log_position end) {
  written_ahead_ = {};
  if (auto dropped = drop_next(); !dropped) return dropped;
  // These may be written again, also if a removal fails. Without its file, no sync would reach one.
  for (auto& segment : segments_) {
    if (segment.flusher_file || segment.first + segment_bytes_ <= end.value) continue;
    auto file = directory_.open(path_of(segment.first));
    if (!file) return file.error();
    segment.flusher_file = std::move(*file);
  }
  while (!segments_.empty() && segments_.back().first >= end.value) {
    if (segments_.back().first == end.value && segments_.size() == 1) break;
    if (auto removed = directory_.remove(path_of(segments_.back().first)); !removed)
      return removed.error();
    segments_.pop_back();
  }
  publish();
  if (segments_.empty() || end >= capacity()) return caf::unit;
  return segments_.back().file->zero_from(end.value - segments_.back().first);
}

caf::expected<void> segmented_log::clear() {
  written_ahead_ = {};
  if (auto dropped = drop_next(); !dropped) return dropped;
  while (!segments_.empty()) { // the newest first: what a crash leaves is a log that ends earlier
    if (auto removed = directory_.remove(path_of(segments_.back().first)); !removed) return removed;
    segments_.pop_back();
    publish();
  }
  return caf::unit;
}

caf::expected<void> segmented_log::remove_oldest(std::size_t count) {
  assert(count == 0 || count < segments_.size());
  for (; count > 0; --count) {
    if (auto removed = remove_file(begin()); !removed) return removed;
    forget_oldest(1);
  }
  return caf::unit;
}

caf::expected<void> segmented_log::remove_file(log_position first) const {
  return directory_.remove(path_of(first.value));
}

/// Readers that still hold a file keep it until they are done.
std::vector<store_file_ptr> segmented_log::forget_oldest(std::size_t count) {
  assert(count < segments_.size());
  std::vector<store_file_ptr> files;
  for (std::size_t i = 0; i < count; ++i)
    files.push_back(std::move(segments_[i].file));
  segments_.erase(segments_.begin(), segments_.begin() + std::ssize(files));
  publish();
  return files;
}

segmented_log::reading segmented_log::read(log_position at) const {
  std::shared_ptr<const segment_list> segments;
  {
    std::lock_guard lock{mutex_};
    segments = published_;
  }
  if (segments->empty() || at.value < segments->front().first) return {};
  auto index = static_cast<std::size_t>((at.value - segments->front().first) / segment_bytes_);
  if (index >= segments->size()) return {};
  const auto& segment = (*segments)[index];
  return {segment.file->view().subspan(static_cast<std::size_t>(at.value - segment.first)),
          segment.file};
}

std::span<const std::uint8_t> segmented_log::written(log_position at) const {
  if (at < begin() || at >= capacity()) return {};
  const auto& segment = segments_[static_cast<std::size_t>((at - begin()) / segment_bytes_)];
  const auto from = at.value - segment.first;
  if (measured_ != &segment) {
    measured_ = &segment;
    measured_end_ = segment.file->written_end();
  }
  const auto end = std::max(measured_end_, from);
  return segment.file->view().subspan(static_cast<std::size_t>(from),
                                      static_cast<std::size_t>(end - from));
}

log_position segmented_log::read_begin() const {
  std::lock_guard lock{mutex_};
  return {published_->empty() ? 0 : published_->front().first};
}

void segmented_log::publish() {
  measured_ = nullptr;
  auto copy = std::make_shared<const segment_list>(segments_);
  std::lock_guard lock{mutex_};
  published_ = std::move(copy);
}

} // namespace cafmq

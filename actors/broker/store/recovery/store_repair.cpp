#include "actors/broker/store/recovery/store_repair.hpp"

#include <algorithm>
#include <cassert>
#include <span>
#include <utility>
#include <vector>

#include "actors/broker/store/light/light_queues.hpp"

namespace cafmq {

namespace {

/// Whether retention or the end of a topic took the file meanwhile.
bool was_removed(const store_directory& directory, const std::string& path) {
  const auto slash = path.rfind('/');
  const auto listed = directory.files(path.substr(0, slash));
  if (!listed) return false; // opening it will tell
  const auto name = path.substr(slash + 1);
  return std::none_of(listed->begin(), listed->end(),
                      [&](const auto& file) { return file.name == name; });
}

/// Writes a file's bytes in their places again. Blocks of zeros are left out: they are holes, and
/// should stay so.
caf::expected<void> write_again(store_file& file) {
  constexpr std::int64_t block_bytes = 64 * 1024;
  std::vector<std::uint8_t> block(static_cast<std::size_t>(block_bytes));
  for (std::int64_t at = 0; at < file.size(); at += block_bytes) {
    const auto size = static_cast<std::size_t>(std::min(block_bytes, file.size() - at));
    const auto part = std::span{block}.first(size);
    if (auto done = file.read(at, part); !done) return done;
    if (std::all_of(part.begin(), part.end(), [](std::uint8_t byte) { return byte == 0; }))
      continue;
    if (auto done = file.write(at, part); !done) return done;
  }
  return caf::unit;
}

} // namespace

std::optional<std::string> store_repair::refusal() const {
  if (!broken_.empty()) return broken_;
  if (!no_room_.empty()) return no_room_;
  if (disk_full_)
    return "disk full: the disk of " + contents_.directory.description()
           + " is fuller than diskSpaceWarningLevelRatio, "
           + std::to_string(contents_.config.disk_space_warning_level_ratio)
           + " %; cafmq doctor names the largest topics";
  return std::nullopt;
}

void store_repair::fail(const caf::error& why) { broken_ = sentence(why); }

void store_repair::fail_to_sync(const caf::error& why, const derived_files& files) {
  fail(why);
  lost_.add(files);
}

void store_repair::cut_log(log_position end) { cut_due_ = !contents_.log.truncate(end); }

derived_files store_repair::take_written_again() { return std::exchange(written_again_, {}); }

bool store_repair::run(log_position& synced, log_position end) {
  assert(synced <= end);
  if (!broken_.empty()) {
    if (cut_due_) cut_log(end);
    if (cut_due_ || !write_log_again(synced, end)) return false;
    synced = end;
    if (!write_derived_again() || !write_out_all()) return false;
    // What is here is safe and may be flushed, so that retention can make room.
    no_room_ = std::exchange(broken_, {});
  }
  if (!has_room(end)) return false;
  no_room_.clear();
  return !disk_full_;
}

/// A failed sync may have dropped pages that it could not write; what is not known to be on the
/// disk is written again from the page cache before anything is promised.
bool store_repair::write_log_again(log_position synced, log_position end) {
  auto& log = contents_.log;
  // The last file always: its sync tells whether the disk takes any, and makes the zeros durable
  // that stand where a refused burst was.
  const auto from = std::min(synced, log.capacity() + -1);
  const auto files = log.files_between(from, log.capacity());
  // Whoever syncs is told the failure that is known already; what it lost is written below.
  for (const auto& file : files)
    static_cast<void>(file->sync());
  for (const auto& file : log.flusher_files_between(from, log.capacity()))
    static_cast<void>(file->sync());
  for (auto at = std::max(synced, log.begin()); at < end;) {
    auto reading = log.read(at);
    auto bytes = std::min<std::int64_t>(
      {static_cast<std::int64_t>(reading.bytes.size()), end - at, 1024 * 1024});
    std::vector<std::uint8_t> copy(reading.bytes.begin(), reading.bytes.begin() + bytes);
    if (!log.write(at, copy)) return false;
    at = at + bytes;
  }
  for (const auto& file : files)
    if (!file->sync()) return false;
  return true;
}

/// The same for queues and index, whose next thorough flush syncs it.
bool store_repair::write_derived_again() {
  auto& directory = contents_.directory;
  for (const auto& file : lost_.index)
    if (!write_again(*file)) return false;
  for (const auto& path : lost_.queues) {
    if (was_removed(directory, path)) continue;
    auto file = directory.open(path);
    if (!file || !write_again(**file)) return false;
  }
  written_again_.add(lost_);
  lost_ = {};
  return true;
}

bool store_repair::write_out_all() {
  for (const auto& queue : contents_.queues.all())
    if (!queue->units.write_out()) return false;
  if (contents_.light && !contents_.light->write_if_due()) return false;
  return static_cast<bool>(contents_.index.write_out());
}

/// Room for the next messages: a write of nothing but zeros behind the end tells whether the disk
/// takes any.
bool store_repair::has_room(log_position end) {
  auto& log = contents_.log;
  if (log.empty() || end >= log.capacity()) return true;
  std::vector<std::uint8_t> zeros(
    static_cast<std::size_t>(std::min<std::int64_t>(64 * 1024, log.capacity() - end)));
  return static_cast<bool>(log.write(end, zeros));
}

} // namespace cafmq

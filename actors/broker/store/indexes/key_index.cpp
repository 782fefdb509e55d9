#include "actors/broker/store/indexes/key_index.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <sstream>

#include "actors/broker/store/indexes/key_index_format.hpp"
#include "actors/broker/store/small_files.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/text_checksum.hpp"

namespace cafmq {

key_index::key_index(store_directory& directory, std::string folder, key_index_config config)
    : directory_(directory), folder_(std::move(folder)), config_(config) {}

caf::expected<void> key_index::load() {
  auto listed = directory_.files(folder_);
  if (!listed) return listed.error();
  for (const auto& found : *listed) {
    bool is_index =
      !found.name.empty() && found.name.find_first_not_of("0123456789") == std::string::npos;
    if (!is_index) continue;
    auto path = folder_ + "/" + found.name;
    if (found.size == 0 && &found == &listed->back()) { // created and not yet sized at a crash
      if (auto removed = directory_.remove(path); !removed) return removed;
      continue;
    }
    if (found.size != file_bytes())
      return make_error(errc::store_corrupt, directory_.description() + "/" + path + " has "
                                               + std::to_string(found.size)
                                               + " bytes; maxHashSlotNum and maxIndexNum say "
                                               + std::to_string(file_bytes()));
    auto file = directory_.open(path);
    if (!file) return file.error();
    auto index = std::make_shared<index_file>(*file, config_);
    if (auto loaded = index->load_header(); !loaded) return loaded.error();
    files_.push_back({found.name, std::move(index)});
  }
  load_checksums();
  return load_repaired();
}

/// Those that are lost are computed again by the next scan.
void key_index::load_checksums() {
  const auto listed = directory_.files(checksums_folder());
  if (!listed) return;
  for (const auto& found : *listed) {
    const auto path = checksums_folder() + "/" + found.name;
    const auto file = std::ranges::find(files_, found.name, &named_file::name);
    const auto text = directory_.read_small(path);
    std::optional<index_checksums> sums;
    if (file != files_.end() && text)
      sums = decode_index_checksums(text->value_or(""), file->index->header());
    if (sums)
      file->index->checksums() = std::move(*sums);
    else
      static_cast<void>(directory_.remove(path));
  }
}

void key_index::save_checksums() {
  const std::lock_guard files{files_mutex_};
  std::erase_if(synced_checksums_, [this](const auto& one) {
    return static_cast<bool>(
      directory_.write_small(checksums_folder() + "/" + one.first, one.second));
  });
}

caf::expected<void> key_index::remove_checksums(const std::string& name) {
  written_checksums_.erase(name);
  synced_checksums_.erase(name);
  return directory_.remove(checksums_folder() + "/" + name);
}

caf::expected<void> key_index::verify(const index_file& index, std::size_t block) const {
  // The second attempt keeps the lock, because the writer may have changed the block.
  for (const bool keeps_lock : {false, true}) {
    std::unique_lock lock{mutex_};
    const auto range = index.range_of(block);
    if (range.crc == index_checksums::unknown) return caf::unit;
    if (!keeps_lock) lock.unlock();
    const auto crc = index.read_crc(range);
    if (!crc) return crc.error();
    if (*crc == range.crc) return caf::unit;
  }
  return corrupt_index();
}

/// A line for each key: hash, log position and store time. The scan adds those that are lost.
caf::expected<void> key_index::load_repaired() {
  const auto text = directory_.read_small(repaired_keys_path);
  if (!text) return text.error();
  std::istringstream lines{text->value_or("")};
  for (index_key key; lines >> key.hash >> key.position.value >> key.store_time;)
    repaired_.emplace(key.hash, key);
  return caf::unit;
}

caf::expected<void> key_index::save_repaired() {
  std::unique_lock lock{mutex_};
  if (!std::exchange(has_unsaved_repairs_, false)) return caf::unit;
  std::string text;
  for (const auto& [hash, key] : repaired_)
    text += std::to_string(hash) + ' ' + std::to_string(key.position.value) + ' '
            + std::to_string(key.store_time) + '\n';
  lock.unlock();
  auto saved = text.empty() ? directory_.remove(repaired_keys_path)
                            : directory_.write_small(repaired_keys_path, with_text_checksum(text));
  lock.lock();
  has_unsaved_repairs_ |= !saved;
  return saved;
}

bool key_index::empty() const {
  const std::lock_guard lock{mutex_};
  return files_.empty();
}

log_position key_index::end_position() const {
  const std::lock_guard lock{mutex_};
  return {files_.empty() ? 0 : files_.back().index->end_position()};
}

wall_time_ms key_index::end_time() const {
  const std::lock_guard lock{mutex_};
  return files_.empty() ? 0 : files_.back().index->end_time();
}

std::vector<std::pair<log_position, log_position>> key_index::ranges() const {
  const std::lock_guard lock{mutex_};
  std::vector<std::pair<log_position, log_position>> result;
  for (const auto& [name, index] : files_)
    if (index->end_time() != 0)
      result.push_back({{index->begin_position()}, {index->end_position()}});
  return result;
}

/// The full file keeps its slots in memory until it is written.
caf::expected<void> key_index::add_file() {
  if (!files_.empty())
    if (auto written = files_.back().index->write_entries(); !written) return written;
  auto name = index_file_name(now_);
  if (!files_.empty() && name <= files_.back().name) { // names order the files
    name = std::to_string(std::stoull(files_.back().name) + 1);
  }
  auto file = directory_.create(folder_ + "/" + name, file_bytes(), naming::by_next_sync);
  if (!file) return file.error();
  written_.new_paths.push_back(folder_ + "/" + name);
  files_.push_back({name, std::make_shared<index_file>(*file, config_)});
  slots_loaded_ = true;
  return caf::unit;
}

caf::expected<void> key_index::put(std::span<const index_key> keys, wall_time_ms now) {
  std::unique_lock lock{mutex_};
  now_ = now;
  auto entered = enter_waiting();
  if (entered) entered = enter(keys);
  waiting_.insert(waiting_.end(), keys.begin(), keys.end());
  // No flush has come for a whole file, as in a recovery.
  const bool is_behind = files_.size() > 2 && files_[files_.size() - 3].index->has_slots();
  lock.unlock();
  return entered && is_behind ? write_files() : entered;
}

void key_index::put_repaired(std::span<const index_key> keys) {
  constexpr std::size_t repaired_max = 1'000'000;
  std::lock_guard lock{mutex_};
  for (const auto& key : keys)
    if (repaired_.size() < repaired_max) repaired_.emplace(key.hash, key);
  has_unsaved_repairs_ |= !keys.empty();
}

/// Sees to a newest file with room, and its slots in memory.
caf::expected<void> key_index::prepare_newest() {
  if (files_.empty() || files_.back().index->room() == 0) return add_file();
  if (slots_loaded_) return caf::unit;
  auto loaded = files_.back().index->load_slots();
  slots_loaded_ = static_cast<bool>(loaded);
  return loaded;
}

/// Takes what it has entered off the front of `keys`.
caf::expected<void> key_index::enter(std::span<const index_key>& keys) {
  constexpr std::size_t ahead = 8;
  while (!keys.empty()) {
    if (auto prepared = prepare_newest(); !prepared) return prepared;
    auto& newest = *files_.back().index;
    auto count = std::min(keys.size(), newest.room());
    for (std::size_t i = 0; i < count; ++i) {
      if (i + ahead < count) newest.expect(keys[i + ahead].hash);
      newest.put(keys[i].hash, keys[i].position, keys[i].store_time);
    }
    keys = keys.subspan(count);
    if (auto written = newest.write_many_entries(); !written) return written;
  }
  return caf::unit;
}

caf::expected<void> key_index::enter_waiting() {
  if (waiting_.empty()) return caf::unit;
  std::span<const index_key> keys{waiting_};
  auto entered = enter(keys);
  waiting_.erase(waiting_.begin(), waiting_.end() - static_cast<std::ptrdiff_t>(keys.size()));
  return entered;
}

caf::expected<void> key_index::catch_up() {
  const std::lock_guard lock{mutex_};
  return enter_waiting();
}

/// Slots may name newer entries than the header counts. A recovery makes them anew.
caf::expected<void> key_index::write_file(const named_file& named) {
  auto& index = *named.index;
  std::unique_lock lock{mutex_};
  if (!index.has_slots() && !index.has_unsaved_checksums) return caf::unit;
  if (auto written = index.write_entries(); !written) return written;
  const auto header = index.header();
  const bool is_closed = files_.back().index.get() != &index;
  auto sums = index.checksums();
  // The keys of corrupt entries must be saved before these count as intact.
  const bool saves_sums = !has_unsaved_repairs_;
  bool has_changed = std::exchange(index.has_unsaved_checksums, !saves_sums);
  for (std::size_t page = 0;; ++page) {
    const auto bytes = index.has_slots() ? index.take_page(page) : std::vector<std::uint8_t>{};
    if (!bytes.empty()) sums.set(page, index.checksums().of(page));
    has_changed |= !bytes.empty();
    lock.unlock();
    if (bytes.empty()) break;
    auto done = index.file()->write(
      index_format::slot_at(static_cast<std::int32_t>(page) * index_format::slots_per_page), bytes);
    lock.lock();
    if (done) continue;
    index.return_page(page);
    return done;
  }
  auto done = index.file()->write(0, header);
  if (done && has_changed && saves_sums)
    written_checksums_[named.name] = encode_index_checksums(sums, header);
  lock.lock();
  index.has_unsaved_checksums |= !done;
  if (!done) return done;
  written_.files.push_back(index.file());
  if (is_closed) index.forget_slots();
  return caf::unit;
}

caf::expected<void> key_index::write_files() {
  const std::lock_guard files{files_mutex_};
  if (auto saved = save_repaired(); !saved) return saved;
  std::unique_lock lock{mutex_};
  const auto all = files_;
  lock.unlock();
  for (const auto& one : all)
    if (auto written = write_file(one); !written) return written;
  return caf::unit;
}

caf::expected<void> key_index::write_out() {
  if (auto entered = catch_up(); !entered) return entered;
  return write_files();
}

key_index::written_files key_index::take_written_files() {
  const std::lock_guard files{files_mutex_};
  for (auto& [name, text] : std::exchange(written_checksums_, {}))
    synced_checksums_[name] = std::move(text);
  const std::lock_guard lock{mutex_};
  return std::exchange(written_, {});
}

caf::expected<void> key_index::truncate(log_position end) {
  const std::lock_guard files{files_mutex_};
  std::lock_guard lock{mutex_};
  waiting_.clear();
  ++truncations_;
  has_unsaved_repairs_ |=
    std::erase_if(repaired_, [=](const auto& one) { return one.second.position >= end; }) > 0;
  // A power cut can leave files without a header, also in front of others.
  while (!files_.empty()
         && (end.value == 0 || files_.back().index->begin_position() >= end.value
             || files_.back().index->end_time() == 0)) {
    if (auto removed = remove_checksums(files_.back().name); !removed) return removed;
    if (auto removed = directory_.remove(folder_ + "/" + files_.back().name); !removed)
      return removed.error();
    files_.pop_back();
  }
  slots_loaded_ = false;
  if (files_.empty()) return caf::unit;
  if (auto removed = remove_checksums(files_.back().name); !removed) return removed;
  slots_loaded_ = true;
  return files_.back().index->truncate(end);
}

caf::expected<void> key_index::expire(log_position begin) {
  const std::lock_guard files{files_mutex_};
  std::unique_lock lock{mutex_};
  has_unsaved_repairs_ |=
    std::erase_if(repaired_, [=](const auto& one) { return one.second.position < begin; }) > 0;
  while (files_.size() > 1 && files_.front().index->end_position() < begin.value) {
    auto oldest = files_.front();
    lock.unlock();
    if (auto removed = remove_checksums(oldest.name); !removed) return removed;
    if (auto removed = directory_.remove(folder_ + "/" + oldest.name); !removed) return removed;
    lock.lock();
    files_.erase(files_.begin());
    lock.unlock();
    oldest = {}; // closing it frees its blocks, which is slow
    lock.lock();
  }
  return caf::unit;
}

/// The chains that are to be followed, newest first.
caf::expected<std::vector<index_chain>> key_index::chains(const index_query& query) const {
  std::lock_guard lock{mutex_};
  std::vector<index_chain> result;
  for (auto file = files_.rbegin(); file != files_.rend(); ++file) {
    const auto& index = *file->index;
    if (query.verifies && file->index->checksums().has_wrong_slots) return corrupt_index();
    if (index.end_time() == 0) continue; // it is empty
    if (index.begin_position() >= query.before.value) continue;
    // After a truncation the end time is cut to seconds.
    if (index.begin_time() <= query.end && index.end_time() + 999 >= query.begin) {
      auto chain = index.chain(query.hash);
      if (!chain) return chain.error();
      if (query.verifies)
        chain->verify = [this, of = file->index](std::size_t block) { return verify(*of, block); };
      result.push_back(std::move(*chain));
    }
    if (index.begin_time() < query.begin) break;
  }
  return result;
}

caf::expected<std::vector<log_position>> key_index::find(std::int32_t hash, wall_time_ms begin,
                                                         wall_time_ms end,
                                                         std::size_t count_max) const {
  const index_query query{hash, begin, end, count_max};
  auto found = find(query);
  if (query.steps_left < 0) return too_long_search();
  return found;
}

caf::expected<std::vector<log_position>> key_index::find(const index_query& query) const {
  const auto noted = [this](const caf::error& why) {
    if (code_of(why) == errc::store_corrupt) has_corruption_ = true;
    return why;
  };
  auto taken = chains(query);
  if (!taken) return noted(taken.error());
  std::vector<log_position> found;
  for (const auto& chain : *taken) {
    if (found.size() >= query.count_max || query.steps_left < 0) break;
    if (auto searched = chain.find(query, found); !searched) return noted(searched.error());
  }
  {
    std::lock_guard lock{mutex_};
    // An older one would hide the entries that the search has not reached.
    const auto reached = query.steps_left >= 0 ? log_position{} : query.stopped_at;
    for (auto [one, last] = repaired_.equal_range(query.hash); one != last; ++one)
      if (one->second.store_time >= query.begin && one->second.store_time <= query.end
          && one->second.position >= reached && one->second.position < query.before)
        found.push_back(one->second.position);
  }
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  if (found.size() > query.count_max)
    found.erase(found.begin(), found.end() - static_cast<std::ptrdiff_t>(query.count_max));
  return found;
}

caf::expected<std::vector<log_position>> key_index::find_in_newest(const index_query& query) const {
  constexpr std::int64_t entries_min = 100'000; // if the files are small
  std::vector<log_position> found;
  for (std::size_t age = 1;
       age <= 2 || static_cast<std::int64_t>(age - 2) * config_.entries < entries_min; ++age) {
    std::unique_lock lock{mutex_};
    if (age > files_.size()) break;
    const auto chain = files_[files_.size() - age].index->chain(query.hash);
    lock.unlock();
    if (!chain) return chain.error();
    if (auto searched = chain->find(query, found); !searched) return searched.error();
  }
  return found;
}

caf::error too_long_search() {
  return make_error(errc::invalid_parameter,
                    "the search by key has examined " + std::to_string(index_query{}.steps_left)
                      + " index entries, which is the limit; search by time or offset instead");
}

caf::error corrupt_index() {
  return make_error(errc::store_corrupt,
                    "the key index is corrupt, so the result is unknown; try again when the "
                    "background scan has repaired it (store.scanBytesPerSecond)");
}

std::string index_file_name(wall_time_ms now) {
  using namespace std::chrono;
  auto time = sys_time<milliseconds>{milliseconds{now}};
  auto day = floor<days>(time);
  year_month_day date{day};
  hh_mm_ss clock{time - day};
  std::array<char, 32> text;
  std::snprintf(
    text.data(), text.size(), "%04d%02u%02u%02d%02d%02d%03d", static_cast<int>(date.year()),
    static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
    static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
    static_cast<int>(clock.seconds().count()), static_cast<int>(clock.subseconds().count()));
  return text.data();
}

} // namespace cafmq

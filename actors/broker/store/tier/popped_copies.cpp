#include "actors/broker/store/tier/popped_copies.hpp"

#include <algorithm>
#include <utility>

#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

std::string copy_path_prefix(const tier_range& range) {
  auto name = range.name;
  std::ranges::replace(name, '/', '-');
  return std::string{popped_folder} + "/" + name + "-";
}

/// A topic that was created again has the same offsets, and another history the same positions.
bool is_current_copy(const tier_catalog& catalog, const local_queue& queue,
                     const popped_copies::copy& one) {
  const auto position = one.record.unit.position;
  const auto* listed = catalog.find(queue);
  const auto ranges = catalog.ranges_of(position, position);
  return listed != nullptr && listed->since <= position && !ranges.empty()
         && one.path.starts_with(copy_path_prefix(ranges.front()));
}

} // namespace

std::optional<popped_copies::copy> popped_copies::find(const tier_catalog& catalog,
                                                       const queue_entry& entry) const {
  std::unique_lock lock{mutex_};
  const auto known = copies_.find(entry);
  if (known == copies_.end() || !is_current_copy(catalog, entry.first, known->second))
    return std::nullopt;
  auto found = known->second;
  lock.unlock();
  if (check_record(found.record.bytes, body_check::crc).kind == record_kind::valid) return found;
  lock.lock();
  copies_.erase(entry);
  return std::nullopt;
}

std::set<queue_entry> popped_copies::review(const tier_pops& pops) {
  if (!is_loaded_)
    if (const auto listed = directory_.files(popped_folder)) {
      is_loaded_ = true;
      for (const auto& one : *listed)
        load(std::string{popped_folder} + "/" + one.name);
    }
  auto missing = pops.open;
  {
    const std::lock_guard lock{mutex_};
    std::erase_if(copies_, [&](const auto& one) {
      return !is_current_copy(*pops.catalog, one.first.first, one.second)
             || missing.erase(one.first) == 0;
    });
  }
  remove_unused_files();
  return missing;
}

/// An unreadable file adds no copy, so it is deleted as unused.
void popped_copies::load(const std::string& path) {
  paths_.insert(path);
  const auto file = retained_file::open(directory_, path);
  if (!file) return;
  for (const auto& section : (*file)->sections())
    for (auto number = section.first; number < section.end; ++number) {
      const auto record = (*file)->entry(number);
      const std::lock_guard lock{mutex_};
      copies_.insert_or_assign({section.queue, record.offset}, copy{*file, path, record});
    }
}

caf::expected<void> popped_copies::add(const tier_catalog& catalog, const delay_levels& delays,
                                       const std::vector<byte_block>& records) {
  std::map<const tier_range*, record_map> by_range;
  for (const auto& one : records) {
    const auto position = check_record(one.span()).record.position;
    for (const auto& range : catalog.ranges_of(position, position))
      by_range[&range].emplace(position, one.span());
  }
  for (auto& [range, some] : by_range)
    if (auto written = write(*range, delays, std::move(some)); !written) return written;
  remove_unused_files();
  return caf::unit;
}

/// Takes over the open messages of the upload's sparse files, which bounds their number and waste.
caf::expected<void> popped_copies::write(const tier_range& range, const delay_levels& delays,
                                         record_map records) {
  struct open_part {
    std::shared_ptr<const retained_file> file;
    record_map records;
    std::int64_t bytes = 0;
  };
  const auto prefix = copy_path_prefix(range);
  std::map<std::string, open_part> parts;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [entry, one] : copies_) {
      if (!one.path.starts_with(prefix)) continue;
      auto& part = parts[one.path];
      part.file = one.file;
      part.records.emplace(one.record.unit.position, one.record.bytes);
      part.bytes += one.record.unit.size;
    }
  }
  for (auto room = retained_file_bytes / 2; auto& [path, part] : parts) {
    if (part.bytes >= room) continue;
    room -= part.bytes;
    records.merge(part.records);
  }
  retained_file_writer file{delays};
  for (const auto& [position, bytes] : records)
    file.add(position, bytes);
  auto path = prefix + "0";
  for (int number = 1; paths_.contains(path); ++number)
    path = prefix + std::to_string(number);
  auto written = directory_.write_small(path, file.text(range.begin, range.end));
  if (written) load(path);
  return written;
}

void popped_copies::remove_unused_files() {
  auto unused = paths_;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [entry, one] : copies_)
      unused.erase(one.path);
  }
  for (const auto& path : unused)
    if (directory_.remove(path)) paths_.erase(path);
}

} // namespace cafmq

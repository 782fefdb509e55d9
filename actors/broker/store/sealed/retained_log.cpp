#include "actors/broker/store/sealed/retained_log.hpp"

#include <algorithm>
#include <utility>

#include "messages/append_bytes.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

retained_set::retained_set(retained_files files, const topic_deletions& deletions)
    : files_(std::move(files)) {
  // A section holds one generation of its topic, because deleted records are not copied.
  for (const auto& file : files_)
    for (const auto& section : file->sections())
      if (!deletions.covers(section.queue.topic.value, file->entry(section.first).unit.position))
        queues_[section.queue].push_back({file.get(), &section});
}

std::int64_t retained_set::bytes() const {
  std::int64_t sum = 0;
  for (const auto& file : files_)
    sum += file->bytes();
  return sum;
}

std::optional<queue_offset> retained_set::first(const local_queue& queue) const {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return std::nullopt;
  const auto& oldest = found->second.front();
  return oldest.file->entry(oldest.section->first).offset;
}

std::int64_t retained_set::count(const local_queue& queue) const {
  std::int64_t sum = 0;
  if (const auto found = queues_.find(queue); found != queues_.end())
    for (const auto& one : found->second)
      sum += one.section->end - one.section->first;
  return sum;
}

std::int64_t retained_set::bytes(const local_queue& queue, queue_offset from,
                                 queue_offset end) const {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return 0;
  std::int64_t sum = 0;
  for (const auto& [file, section] : found->second) {
    const auto first = file->entry(section->first).offset;
    const auto last = file->entry(section->end - 1).offset;
    if (first >= from && last < end)
      sum += section->record_bytes;
    else if (last >= from && first < end)
      for (auto i = file->first_from(*section, from), until = file->first_from(*section, end);
           i < until; ++i)
        sum += file->entry(i).unit.size;
  }
  return sum;
}

std::map<local_queue, queue_offset> retained_set::ends() const {
  std::map<local_queue, queue_offset> result;
  for (const auto& [queue, parts] : queues_)
    result.emplace(queue, parts.back().file->entry(parts.back().section->end - 1).offset + 1);
  return result;
}

void retained_set::for_each(const local_queue& queue, queue_offset from,
                            const std::function<bool(const retained_record&)>& visit) const {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return;
  const auto& parts = found->second;
  const auto is_before = [from](const part& one) {
    return one.file->entry(one.section->end - 1).offset < from;
  };
  for (auto one = std::ranges::partition_point(parts, is_before); one != parts.end(); ++one)
    for (auto i = one->file->first_from(*one->section, from); i < one->section->end; ++i)
      if (!visit(one->file->entry(i))) return;
}

retained_files::const_iterator retained_set::file_with(log_position position) const {
  return std::ranges::partition_point(
    files_, [position](const auto& file) { return file->end() <= position; });
}

std::span<const std::uint8_t> retained_set::at(log_position position) const {
  const auto file = file_with(position);
  if (file == files_.end()) return {};
  const auto rank = (*file)->rank_of(position);
  if (rank == (*file)->count()) return {};
  const auto record = (*file)->in_log_order(rank);
  return record.unit.position == position ? record.bytes : std::span<const std::uint8_t>{};
}

std::vector<std::uint8_t> retained_set::between(log_position begin, log_position end,
                                                std::int64_t bytes_max) const {
  std::vector<std::uint8_t> records;
  for (auto file = file_with(begin); file != files_.end(); ++file)
    for (auto rank = (*file)->rank_of(begin); rank < (*file)->count(); ++rank) {
      const auto record = (*file)->in_log_order(rank);
      if (record.unit.position >= end || std::ssize(records) >= bytes_max) return records;
      if (check_record(record.bytes, body_check::crc).kind == record_kind::valid)
        append_bytes(records, record.bytes);
    }
  return records;
}

std::vector<log_position> retained_set::find(std::int32_t hash) const {
  std::vector<log_position> found;
  for (const auto& file : files_)
    file->find(hash, found);
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

std::string retained_log::path_of(log_position begin) {
  return std::string{retained_folder} + "/" + segment_name(begin.value);
}

caf::expected<void> retained_log::load() {
  const auto listed = directory_.files(retained_folder);
  if (!listed) return listed.error();
  for (const auto& one : *listed) {
    const auto start = segment_offset(one.name);
    if (!start) continue;
    const auto path = path_of({*start});
    if (*start < end().value) { // a crash interrupted its merge into the file before it
      if (auto removed = directory_.remove(path); !removed) return removed;
      continue;
    }
    auto file = retained_file::open(directory_, path);
    if (!file) return file.error();
    files_.push_back(std::move(*file));
  }
  publish();
  return caf::unit;
}

std::shared_ptr<const retained_set> retained_log::snapshot() const {
  const std::lock_guard lock{mutex_};
  return published_;
}

caf::expected<retained_change> retained_log::write(log_position begin, log_position end,
                                                   const retained_file_writer& contents) const {
  if (contents.empty()) return retained_change{begin, end};
  const auto path = path_of(begin);
  if (auto written = directory_.write_small(path, contents.text(begin, end)); !written)
    return written.error();
  auto file = retained_file::open(directory_, path);
  if (!file) return file.error();
  return retained_change{begin, end, std::move(*file)};
}

std::vector<std::string> retained_log::replace(const retained_change& change) {
  if (!change.file) return hide_between(change.begin, change.end);
  std::erase_if(files_, [&](const auto& one) { return one->begin() == change.begin; });
  files_.insert(std::ranges::upper_bound(files_, change.begin, {}, &retained_file::begin),
                change.file);
  return hide_between(change.begin + 1, change.end);
}

caf::expected<void> retained_log::install(const retained_change& change) {
  return remove(replace(change));
}

caf::expected<void> retained_log::remove_from(log_position position) {
  return remove(hide_between(position, {INT64_MAX}));
}

/// Readers lose the files also if they cannot be deleted, so that they never see a record twice.
std::vector<std::string> retained_log::hide_between(log_position begin, log_position end) {
  std::vector<std::string> paths;
  std::erase_if(files_, [&](const auto& one) {
    if (one->begin() < begin || one->begin() >= end) return false;
    paths.push_back(path_of(one->begin()));
    return true;
  });
  publish();
  return paths;
}

caf::expected<void> retained_log::remove(const std::vector<std::string>& paths) {
  caf::expected<void> result = caf::unit;
  for (const auto& path : paths)
    if (auto removed = directory_.remove(path); !removed) result = removed;
  has_stray_files_ |= !result;
  return result;
}

void retained_log::set_deletions(topic_deletions deletions) {
  deletions_ = std::move(deletions);
  publish();
}

void retained_log::publish() {
  auto fresh = std::make_shared<const retained_set>(files_, deletions_);
  const std::lock_guard lock{mutex_};
  published_ = std::move(fresh);
}

} // namespace cafmq

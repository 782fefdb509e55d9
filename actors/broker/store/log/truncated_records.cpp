#include "actors/broker/store/log/truncated_records.hpp"

#include <algorithm>
#include <charconv>

#include "actors/broker/protocol/reset_records.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/big_endian.hpp"

namespace cafmq {

namespace {

constexpr std::string_view unacknowledged_suffix = ".unacknowledged";

/// Retention goes by it, so damaged bytes at the front must not make it 0.
wall_time_ms first_time_in(std::span<const std::uint8_t> bytes) {
  if (const auto first = check_record(bytes, body_check::crc); first.kind == record_kind::valid)
    return first.record.store_timestamp;
  wall_time_ms time = 0;
  for_each_truncated(bytes, [&](const record_view& record) {
    if (time == 0) time = record.store_timestamp;
  });
  return time;
}

/// The same records get the same name, so a repetition after a crash leaves no second copy.
std::string truncated_path(std::span<const std::uint8_t> first, log_position position,
                           bool was_acknowledged) {
  return std::string{truncated_folder} + "/" + std::to_string(first_time_in(first)) + "-"
         + segment_name(position.value)
         + std::string{was_acknowledged ? std::string_view{} : unacknowledged_suffix};
}

/// `path`, or a numbered variant if that file has anything that `bytes` lack. A segment that was
/// replicated again can begin with the same record and go on differently.
caf::expected<std::string> replaceable_path(store_directory& directory, const std::string& path,
                                            std::span<const std::uint8_t> bytes) {
  const auto files = truncated_files(directory);
  if (!files) return files.error();
  const auto stem_size = std::min(path.find(unacknowledged_suffix), path.size());
  auto result = path;
  for (int number = 2; std::ranges::count(*files, result, &truncated_file::path) > 0; ++number) {
    const auto file = directory.open(result);
    if (!file) return file.error();
    if (auto mapped = (*file)->map(); !mapped) return mapped.error();
    const auto kept = (*file)->view().first(static_cast<std::size_t>((*file)->written_end()));
    if (std::all_of(std::ranges::mismatch(kept, bytes).in1, kept.end(),
                    [](std::uint8_t one) { return one == 0; }))
      break;
    result = path.substr(0, stem_size) + "-" + std::to_string(number) + path.substr(stem_size);
  }
  return result;
}

caf::expected<void> set_aside_file(store_directory& directory, const std::string& from,
                                   const std::string& to) {
  const auto source = directory.open(from);
  if (!source) return source.error();
  if (auto mapped = (*source)->map(); !mapped) return mapped;
  const auto path = replaceable_path(directory, to, (*source)->view());
  if (!path) return path.error();
  return directory.duplicate(from, *path);
}

caf::expected<void> set_aside_segments(store_contents& contents, log_position begin,
                                       log_position end, bool was_acknowledged) {
  const auto& log = contents.log;
  for (auto at = begin; at < end; at = at + log.segment_bytes())
    if (auto copied = set_aside_file(contents.directory, "commitlog/" + segment_name(at.value),
                                     truncated_path(log.read(at).bytes, at, was_acknowledged));
        !copied)
      return copied;
  return caf::unit;
}

bool is_operator_change(const metadata_entry& entry) {
  if (const auto* cuts = std::get_if<cut_changes>(&entry))
    return std::ranges::any_of(cuts->readers,
                               [](const auto& one) { return reset_time_of(one).has_value(); });
  return std::holds_alternative<topic_changes>(entry)
         || std::holds_alternative<group_changes>(entry)
         || std::holds_alternative<shared_settings>(entry);
}

/// The first epoch at or after a file's position has replaced its records. The further segments of
/// a truncation lie beyond the start of that epoch, and are older than it.
bool was_truncated_by(const truncated_file& file, const log_cut& cut,
                      const std::vector<log_epoch>& epochs) {
  const auto epoch = std::ranges::find(epochs, cut.epoch, &log_epoch::number);
  if (epoch == epochs.end()) return false;
  if (epoch->start < file.position) return file.stored <= cut.time;
  return epoch->start == file.position
         || (epoch != epochs.begin() && std::prev(epoch)->start < file.position);
}

} // namespace

bool has_operator_changes(const store_contents& contents, log_position begin, log_position end) {
  bool is_found = false;
  std::string text;
  const auto visit = [&](const record_view& record) {
    const auto part = decode_metadata_part(record.body);
    if (!part) return;
    if (part->first == record.offset) text.clear();
    text += part->text;
    if (const auto change = part->is_last ? decode_metadata_change(text) : std::nullopt)
      is_found |= std::ranges::any_of(*change, is_operator_change);
  };
  for (auto at = begin; at < end && !is_found;) {
    const auto reading = contents.log.read(at);
    const auto size = std::min<std::int64_t>(std::ssize(reading.bytes), end - at);
    if (size == 0) break;
    for_each_truncated(reading.bytes.first(static_cast<std::size_t>(size)), visit);
    at = at + size;
  }
  return is_found;
}

caf::expected<void> set_aside_records(store_contents& contents, log_position first,
                                      std::span<const std::uint8_t> records,
                                      bool was_acknowledged) {
  if (planted(bug::drop_truncated)) return caf::unit;
  const auto path =
    replaceable_path(contents.directory, truncated_path(records, first, was_acknowledged), records);
  if (!path) return path.error();
  auto file = contents.directory.create(*path, std::ssize(records));
  if (!file) return file.error();
  if (auto written = (*file)->write(0, records); !written) return written;
  return (*file)->sync();
}

caf::expected<void> set_aside_end(store_contents& contents, log_position begin, log_position end,
                                  bool was_acknowledged) {
  const auto reading = contents.log.read(begin);
  const auto bytes =
    reading.bytes.first(std::min(reading.bytes.size(), static_cast<std::size_t>(end - begin)));
  if (!bytes.empty() && check_record(bytes).kind != record_kind::blank)
    if (auto kept = set_aside_records(contents, begin, bytes, was_acknowledged); !kept) return kept;
  return set_aside_segments(contents, begin + std::ssize(reading.bytes), end, was_acknowledged);
}

caf::expected<void> set_aside_all(store_contents& contents, log_position end,
                                  bool was_acknowledged) {
  for (const auto& file : contents.sealed.retained.files()) {
    const auto first = file->in_log_order(0);
    if (auto copied =
          set_aside_file(contents.directory, retained_log::path_of(file->begin()),
                         truncated_path(first.bytes, first.unit.position, was_acknowledged));
        !copied)
      return copied;
  }
  return set_aside_segments(contents, contents.log.begin(), end, was_acknowledged);
}

caf::expected<std::vector<truncated_file>> truncated_files(const store_directory& directory) {
  const auto listed = directory.files(truncated_folder);
  if (!listed) return listed.error();
  std::vector<truncated_file> result;
  for (const auto& [name, size] : *listed) {
    truncated_file one{std::string{truncated_folder} + "/" + name, 0,
                       !name.ends_with(unacknowledged_suffix)};
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), one.stored);
    if (parsed.ec != std::errc{} || *parsed.ptr != '-' || size <= 0) continue;
    std::from_chars(parsed.ptr + 1, name.data() + name.size(), one.position.value);
    result.push_back(std::move(one));
  }
  return result;
}

caf::expected<void> mark_truncated_by(store_contents& contents, const std::vector<log_cut>& cuts) {
  if (cuts.empty()) return caf::unit;
  const auto files = truncated_files(contents.directory);
  if (!files) return files.error();
  const auto epochs = contents.epochs.all();
  for (const auto& file : *files) {
    const auto is_cause = [&](const log_cut& cut) { return was_truncated_by(file, cut, epochs); };
    if (file.was_acknowledged || std::ranges::none_of(cuts, is_cause)) continue;
    const auto path = file.path.substr(0, file.path.size() - unacknowledged_suffix.size());
    if (auto copied = set_aside_file(contents.directory, file.path, path); !copied) return copied;
    if (auto removed = contents.directory.remove(file.path); !removed) return removed;
  }
  return caf::unit;
}

void for_each_truncated(std::span<const std::uint8_t> bytes,
                        const std::function<void(const record_view&)>& visit) {
  while (bytes.size() >= record_fixed_bytes_v1) {
    const auto magic = load_big_endian<std::int32_t>(&bytes[4]);
    const auto checked = magic == record_magic_v1 || magic == record_magic_v2
                           ? check_record(bytes, body_check::crc)
                           : checked_record{};
    const bool is_valid = checked.kind == record_kind::valid;
    if (is_valid) visit(checked.record);
    bytes = bytes.subspan(is_valid ? static_cast<std::size_t>(checked.size) : 1);
  }
}

} // namespace cafmq

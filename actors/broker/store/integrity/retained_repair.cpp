#include "actors/broker/store/integrity/retained_repair.hpp"

#include <algorithm>

#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/recovery/store_manifest.hpp"
#include "messages/codec/big_endian.hpp"

namespace cafmq {

namespace {

caf::expected<store_file_ptr> map_retained(store_directory& directory, log_position begin) {
  auto file = directory.open(retained_log::path_of(begin));
  if (!file || (*file)->size() == 0) return make_error(errc::io_error, "the file cannot be opened");
  if (auto mapped = (*file)->map(); !mapped) return mapped.error();
  return file;
}

/// The index comes first, so the first record that can be found is not one within a body.
std::span<const std::uint8_t> behind_retained_index(std::span<const std::uint8_t> bytes) {
  while (!bytes.empty() && check_record(bytes, body_check::crc).kind != record_kind::valid)
    bytes = bytes.subspan(1);
  return bytes;
}

} // namespace

bool repair_retained_index(const store_contents& contents, log_position begin,
                           std::optional<log_position> end) {
  constexpr std::size_t header_crc_end = 8, header_end_at = 16;
  const auto file = map_retained(contents.directory, begin);
  if (!file || retained_file::view((*file)->view())) return false;
  const auto bytes = (*file)->view();
  const auto records = behind_retained_index(bytes);
  const auto index_bytes = bytes.size() - records.size();
  if (records.empty() || index_bytes < header_end_at + sizeof(std::int64_t)) return false;
  retained_file_writer writer{contents.delays};
  log_position last_end;
  for (auto rest = records; !rest.empty();) {
    const auto one = check_record(rest);
    if (!writer.add(one.record.position, rest)) return false;
    last_end = one.record.position + one.size;
    rest = rest.subspan(static_cast<std::size_t>(one.size));
  }
  auto text = writer.text(begin, {load_big_endian<std::int64_t>(bytes.data() + header_end_at)});
  const auto rebuilt = [&] {
    return std::span{reinterpret_cast<const std::uint8_t*>(text.data()), index_bytes};
  };
  if (text.size() != bytes.size()) return false;
  // The stored CRC vouches for the stored end.
  if (!std::ranges::equal(rebuilt().first(header_crc_end), bytes.first(header_crc_end)))
    text = writer.text(begin, std::max(last_end, end.value_or(last_end)));
  if (!(*file)->write(0, rebuilt()) || !(*file)->sync()) return false;
  ++contents.integrity->repaired_files;
  return true;
}

std::vector<std::string> repair_retained_indexes(const store_contents& contents) {
  std::vector<std::string> paths;
  const auto listed = contents.directory.files(retained_folder);
  if (!listed || listed->empty()) return paths;
  const auto text = contents.directory.read_small(manifest_path);
  const auto manifest = text && *text ? read_manifest(**text) : std::nullopt;
  for (const auto& one : *listed) {
    const auto start = segment_offset(one.name);
    if (!start) continue;
    const log_position begin{*start};
    std::optional<log_position> end;
    if (manifest && manifest->retained_ends.contains(begin))
      end = manifest->retained_ends.at(begin);
    if (repair_retained_index(contents, begin, end)) paths.push_back(retained_log::path_of(begin));
  }
  return paths;
}

std::int64_t verify_retained(const store_contents& contents, log_position begin, log_position end) {
  const auto retained = contents.sealed.retained.snapshot();
  const auto& files = retained->files();
  std::int64_t bytes = 0;
  for (auto file = std::ranges::upper_bound(files, begin, {}, &retained_file::end);
       file != files.end() && (*file)->begin() < end; ++file)
    for (auto rank = (*file)->rank_of(begin); rank < (*file)->count(); ++rank) {
      const auto [offset, unit, stored] = (*file)->in_log_order(rank);
      if (unit.position >= end) break;
      const auto one = check_record(stored, body_check::crc);
      if (!is_record_at(one, unit.position))
        contents.integrity->retained_damage.add({unit.position, unit.position + unit.size});
      bytes += unit.size;
    }
  return bytes;
}

caf::expected<log_position> restore_retained_record(const store_contents& contents, log_position at,
                                                    std::span<const std::uint8_t> record) {
  const auto retained = contents.sealed.retained.snapshot();
  const auto holder = std::ranges::upper_bound(retained->files(), at, {}, &retained_file::end);
  const auto unknown = make_error(errc::message_not_found, "no corruption is known at log position "
                                                             + std::to_string(at.value));
  if (holder == retained->files().end() || !contents.integrity->retained_damage.covers(at))
    return unknown;
  const auto file = map_retained(contents.directory, (*holder)->begin());
  if (!file) return file.error();
  // The sealer may have replaced the file since the snapshot.
  const auto current = retained_file::view((*file)->view());
  if (!current || current->rank_of(at) == current->count()) return unknown;
  const auto old = current->in_log_order(current->rank_of(at));
  const auto given = check_record(record, body_check::crc);
  if (old.unit.position != at || !is_record_at(given, at) || given.size != old.unit.size
      || given.record.offset != old.offset)
    return make_error(errc::message_illegal,
                      "these bytes are not the retained record at log position "
                        + std::to_string(at.value));
  const auto place = old.bytes.data() - (*file)->view().data();
  if (auto written = (*file)->write(place, record.first(old.bytes.size())); !written)
    return written.error();
  if (auto synced = (*file)->sync(); !synced) return synced.error();
  contents.integrity->retained_damage.remove({at, at + given.size});
  return at + given.size;
}

} // namespace cafmq

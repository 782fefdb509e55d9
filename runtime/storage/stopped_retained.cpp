#include "runtime/storage/stopped_retained.hpp"

#include <filesystem>
#include <set>

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/sealed/retained_log.hpp"

namespace cafmq::inspection {

namespace {

/// The files that exist, and those that the manifest expects.
std::set<log_position> retained_starts(const stopped_store& store) {
  std::set<log_position> starts;
  if (const auto manifest = read_manifest(store.content(manifest_path)))
    starts.insert(manifest->retained.begin(), manifest->retained.end());
  std::error_code missing;
  for (const auto& entry :
       std::filesystem::directory_iterator{store.directory() + "/" + retained_folder, missing})
    if (const auto start = segment_offset(entry.path().filename().string()))
      starts.insert({*start});
  return starts;
}

} // namespace

void read_retained(const stopped_store& store, findings& found,
                   const std::function<void(const record_view&)>& visit) {
  log_position covered;
  for (const auto start : retained_starts(store)) {
    if (start < covered) continue; // merged into the file before it; the next start removes it
    const auto path = store.directory() + "/" + retained_log::path_of(start);
    const auto mapped = mapped_file::open(path);
    const auto file = mapped ? retained_file::view(mapped->bytes()) : std::nullopt;
    if (!file) {
      found.fault((mapped ? path + " is corrupt or truncated" : sentence(mapped.error()))
                  + "; it holds pending messages of expired segments");
      continue;
    }
    covered = file->end();
    similar_faults corrupt{found, path};
    for (std::int64_t rank = 0; rank < file->count(); ++rank) {
      const auto one = file->in_log_order(rank);
      if (one.unit.position.value >= store.log().begin()) break; // its segment still exists
      const auto checked = check_record(one.bytes, body_check::crc);
      if (checked.kind != record_kind::valid)
        corrupt.add("the pending message of log position " + std::to_string(one.unit.position.value)
                    + " is corrupt in " + path);
      else if (!store.deletions().covers(checked.record.topic, one.unit.position))
        visit(checked.record);
    }
  }
}

} // namespace cafmq::inspection

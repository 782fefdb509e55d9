#include "runtime/storage/stopped_retained.hpp"

#include <filesystem>
#include <set>

#include "actors/broker/store/log/log_gaps.hpp"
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

local_queue queue_of(const retained_file& file, const retained_record& record) {
  for (const auto& section : file.sections())
    if (const auto number = file.first_from(section, record.offset);
        number < section.end && file.entry(number).unit.position == record.unit.position)
      return section.queue;
  return {};
}

} // namespace

void read_retained(const stopped_store& store, findings& found,
                   const std::function<void(const record_view&)>& visit,
                   const std::function<void(const corrupt_retained&)>& visit_corrupt) {
  log_position covered;
  wall_time_ms newest = 0;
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
      if (checked.kind == record_kind::valid) {
        newest = checked.record.store_timestamp;
        if (checked.record.born_timestamp != lost_born_time
            && !store.deletions().covers(checked.record.topic, one.unit.position))
          visit(checked.record);
        continue;
      }
      const auto queue = queue_of(*file, one);
      corrupt.add("message " + std::to_string(one.offset.value) + " of queue "
                  + std::to_string(queue.id.value) + " of topic " + queue.topic.value
                  + " is corrupt in " + path);
      if (visit_corrupt)
        visit_corrupt({retained_log::path_of(start), one.bytes.data() - mapped->bytes().data(),
                       one.bytes, one.unit.position, queue, one.offset, newest});
    }
  }
}

} // namespace cafmq::inspection

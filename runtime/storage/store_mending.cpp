#include "runtime/storage/store_mending.hpp"

#include <algorithm>
#include <vector>

#include "actors/broker/store/log/damage_table.hpp"
#include "actors/broker/store/recovery/log_mending.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/log_cursor.hpp"
#include "runtime/storage/stopped_retained.hpp"
#include "runtime/storage/stopped_store.hpp"

namespace cafmq {

using namespace inspection;

namespace {

constexpr const char* copies_folder = "damaged";

/// Damage in one segment, and the store time of the record before it.
struct damaged_place {
  log_gap gap;
  bool ends_segment = false;
  wall_time_ms store_time = 0;
};

std::vector<damaged_place> find_damage(const file_run& log) {
  std::vector<damaged_place> places;
  const auto source = source_of(log);
  log_cursor cursor{log, body_check::crc};
  wall_time_ms newest = 0;
  for (auto step = cursor.next(); step.kind != record_kind::invalid || step.is_damage();
       step = cursor.next()) {
    if (step.kind == record_kind::valid) newest = step.record.store_timestamp;
    if (!step.is_damage()) continue;
    for (auto begin = step.at; begin < step.end;) {
      const auto segment_end = source.next_segment(begin);
      const auto end = std::min(segment_end, step.end);
      places.push_back({{begin, end}, end == segment_end, newest});
      begin = end;
    }
  }
  return places;
}

/// Cuts places where queues say that a message began: so each lost one gets a record of its own.
std::vector<damaged_place> divided(const std::vector<damaged_place>& places,
                                   const stopped_store& store) {
  std::vector<log_position> begins;
  for (const auto& [queue, units] : store.queues()) {
    const auto range = written_units(units);
    for (auto offset = range.first; offset < range.end && !places.empty(); offset = offset + 1) {
      const auto at = unit_at(units, offset).position;
      if (at > places.front().gap.begin && at < places.back().gap.end) begins.push_back(at);
    }
  }
  std::sort(begins.begin(), begins.end());
  std::vector<damaged_place> result;
  for (auto place : places) {
    constexpr std::int64_t least_bytes = record_fixed_bytes_v1 + 1;
    auto begin = std::upper_bound(begins.begin(), begins.end(), place.gap.begin);
    for (; begin != begins.end() && *begin + least_bytes + blank_bytes <= place.gap.end; ++begin) {
      if (*begin - place.gap.begin < least_bytes) continue;
      result.push_back({{place.gap.begin, *begin}, false, place.store_time});
      place.gap.begin = *begin;
    }
    result.push_back(place);
  }
  return result;
}

std::string outcome_of(const log_gap& gap, const mended_bytes& mended) {
  const auto bytes = std::to_string(gap.bytes()) + " bytes";
  switch (mended.what) {
    case mended_as::whole: return mended.message + " is restored";
    case mended_as::lost_message: return mended.message + " is corrupt, and is lost";
    case mended_as::lost_bytes: return bytes + " are lost; their messages are unknown";
    case mended_as::blank: return "the end of the file is marked again";
  }
  return {};
}

/// Copies the bytes that a repair will change; an earlier copy of the same place stays.
caf::expected<void> copy_aside(file_directory& directory, const log_gap& gap,
                               std::span<const std::uint8_t> bytes) {
  const auto name = std::string{copies_folder} + "/" + segment_name(gap.begin.value);
  auto path = name;
  for (int number = 2;; ++number) {
    auto earlier = directory.read_small(path);
    if (!earlier) return earlier.error();
    if (!*earlier) break;
    if (std::equal((*earlier)->begin(), (*earlier)->end(), bytes.begin(), bytes.end(),
                   [](char a, std::uint8_t b) { return static_cast<std::uint8_t>(a) == b; }))
      return caf::unit; // by a repair that was cut short
    path = name + "." + std::to_string(number);
  }
  return directory.write_small(path, {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

/// Corrupt bytes of a file, and their place in the log.
struct corrupt_bytes {
  std::string path; ///< in the store
  std::int64_t file_offset = 0;
  log_gap gap;
  std::span<const std::uint8_t> bytes;
};

caf::expected<void> replace_bytes(file_directory& directory, const corrupt_bytes& old,
                                  std::span<const std::uint8_t> bytes) {
  if (auto copied = copy_aside(directory, old.gap, old.bytes); !copied) return copied;
  auto file = directory.open(old.path);
  if (!file) return file.error();
  if (auto written = (*file)->write(old.file_offset, bytes); !written) return written;
  return (*file)->sync();
}

void count_mended(mending_summary& summary, const log_gap& gap, mended_as what) {
  const bool is_lost = what == mended_as::lost_message || what == mended_as::lost_bytes;
  summary.restored += what == mended_as::whole ? 1 : 0;
  summary.lost += is_lost ? 1 : 0;
  summary.lost_bytes += is_lost ? gap.bytes() : 0;
}

} // namespace

caf::expected<mending_summary> mend_store(const std::string& directory, mending_mode mode,
                                          const std::function<void(const std::string&)>& say) {
  auto store = stopped_store::open(directory, say);
  if (!store) return store.error();
  file_directory files{directory};
  damage_table known{files};
  if (mode == mending_mode::write) {
    if (auto locked = files.lock(); !locked) return locked.error();
    if (auto loaded = known.load(); !loaded) return loaded.error();
  }
  mending_summary summary;
  caf::expected<void> written = caf::unit;
  const auto apply = [&](const std::string& where, const corrupt_bytes& old,
                         const mended_bytes& mended) {
    if (!written) return;
    count_mended(summary, old.gap, mended.what);
    summary.copies_directory = directory + "/" + copies_folder;
    summary.places.push_back({where, outcome_of(old.gap, mended)});
    say(where + ": " + summary.places.back().outcome);
    if (mode == mending_mode::write) written = replace_bytes(files, old, mended.bytes);
  };
  store_summary unused;
  const inspection_watch nobody;
  findings ignored{nobody, unused};
  read_retained(
    *store, ignored, [](const record_view&) {},
    [&](const corrupt_retained& one) {
      apply(directory + "/" + one.path,
            {one.path,
             one.file_offset,
             {one.position, one.position + std::ssize(one.bytes)},
             one.bytes},
            mend_record(one.bytes, one.position, one.queue, one.offset, one.store_time));
    });
  const auto& log = store->log();
  for (const auto& [gap, ends_segment, store_time] : divided(find_damage(log), *store)) {
    const auto damaged = log.from(gap.begin.value).first(static_cast<std::size_t>(gap.bytes()));
    const auto first = log.part_at(gap.begin.value)->first;
    apply(log.place(gap.begin.value),
          {"commitlog/" + segment_name(first), gap.begin.value - first, gap, damaged},
          mend(damaged, gap, ends_segment, store_time));
  }
  if (!written) return written.error();
  if (mode == mending_mode::dry_run) return summary;
  known.confine({log.end()}, {log.end()}); // whatever was known is sound now
  if (auto saved = known.save(); !saved) return saved.error();
  return summary;
}

} // namespace cafmq

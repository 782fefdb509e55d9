#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// The corruption that readers and the scan have found outside the log's segments. Thread-safe.
struct store_integrity {
  explicit store_integrity(store_directory& directory) : retained_damage(directory) {}

  /// Counts entries of an index that were repaired.
  void count_entries(std::int64_t count, const std::string& folder) {
    const std::lock_guard lock{mutex_};
    repaired_entries += count;
    if (count > 0) last_folder_ = folder;
  }
  std::string last_folder() const {
    const std::lock_guard lock{mutex_};
    return last_folder_;
  }

  damage_table retained_damage; ///< never saved, because a scan begins with these records
  std::atomic<bool> has_new_damage = false;      ///< since retention last asked
  std::atomic<bool> has_corrected_units = false; ///< that are not in their files yet
  std::atomic<std::int64_t> repaired_entries = 0;
  std::atomic<std::int64_t> repaired_files = 0;
  /// A scan has compared the units of earlier records with these.
  std::atomic<std::int64_t> compared_until = 0;
  /// The earliest truncation of the log since the scan's owner last asked.
  std::atomic<std::int64_t> truncated_to = INT64_MAX;

private:
  mutable std::mutex mutex_;
  std::string last_folder_;
};

/// Has corrupt records repaired from another replica, whether they are in the log or retained.
inline void note_damage(const store_contents& contents, const log_gap& gap) {
  const bool is_in_log = gap.begin >= contents.log.read_begin();
  if (!is_in_log && contents.sealed.retained.snapshot()->at(gap.begin).empty()) return;
  auto& table = is_in_log ? contents.damage : contents.integrity->retained_damage;
  if (!table.covers(gap.begin)) contents.integrity->has_new_damage = true;
  table.add(gap);
}

inline std::string describe_retained_damage(const log_gap& gap) {
  return "the disk has corrupted the retained message at log position "
         + std::to_string(gap.begin.value) + "; it cannot be read unless another replica has it";
}

} // namespace cafmq

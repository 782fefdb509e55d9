#pragma once

#include <cstddef>
#include <optional>

#include "actors/broker/metadata_store/metadata_log.hpp"
#include "actors/broker/metadata_store/metadata_tables.hpp"

namespace cafmq {

/// How far a replica has applied its metadata records.
struct metadata_cursor {
  log_mark mark;
  queue_offset snapshot = no_offset; ///< the newest one
  log_position snapshot_position{};
  std::size_t snapshot_bytes = 0;
  std::size_t bytes_since = 0; ///< of the changes behind it
};

/// Of the record before `end`. A corrupt one has a position below 0.
log_mark mark_at(const metadata_log& log, queue_offset end);
/// Where the newest complete snapshot begins; `no_offset`: there is none.
queue_offset newest_snapshot(const metadata_log& log);

struct logged_change {
  metadata_change entries;
  std::int64_t epoch = 0;
  queue_offset first;
  log_position position; ///< of its first record
  log_mark mark;         ///< of its last
  std::size_t bytes = 0; ///< in the log
};

/// Reads complete changes in their order. One that a master left unfinished is passed over.
class change_reader {
public:
  change_reader(const metadata_log& log, queue_offset from)
      : log_(log), next_(from), end_(log.end()) {}

  /// nullopt: there is no more.
  std::optional<logged_change> next();
  /// Whether a record could not be read so far.
  bool has_gaps() const { return has_gaps_; }

private:
  const metadata_log& log_;
  queue_offset next_;
  queue_offset end_;
  bool has_gaps_ = false;
};

struct replayed_log {
  metadata_tables tables;
  metadata_cursor cursor;
  bool is_complete = true;
  log_position progress_position; ///< of the last change whose progress was applied
};

/// Applies the newest snapshot and all changes behind it. nullopt: no snapshot can be read.
///
/// Progress may depend on any earlier record, such as a retry, and a power cut can destroy a record
/// and keep later ones. So no progress is applied behind a missing metadata record, or behind
/// corrupt bytes from `synced` on.
std::optional<replayed_log> replay(const metadata_log& log, log_position synced);

} // namespace cafmq

#pragma once

#include <optional>

#include "actors/broker/store/log/log_gaps.hpp"
#include "messages/codec/record.hpp"
#include "runtime/storage/stopped_store.hpp"

namespace cafmq::inspection {

/// What stands at one position of the log.
struct log_step {
  record_kind kind = record_kind::invalid;
  log_position at;
  log_position end; ///< where the log goes on; of an invalid step `at` when that is nowhere
  std::int32_t size = 0;
  record_view record; ///< of a valid one

  /// No record, though the log goes on behind it.
  bool is_damage() const { return kind == record_kind::invalid && end > at; }
};

readable_log source_of(const file_run& log);

/// Walks over the records of a log as a recovery does: from file to file, past damage, up to where
/// nothing sound follows.
class log_cursor {
public:
  /// `from`: where a record begins.
  log_cursor(const file_run& log, log_position from, body_check check)
      : log_(&log), next_(from), check_(check) {}
  log_cursor(const file_run& log, body_check check) : log_cursor(log, {log.begin()}, check) {}

  /// The next record or blank, or a damaged place; an invalid step where the log ends, which is
  /// `at`, and again after that. A blank is at once followed by the next file.
  log_step next();
  /// The next record; nullopt where the log ends.
  std::optional<log_step> next_record();

private:
  const file_run* log_;
  log_position next_;
  body_check check_;
  bool ended_ = false;
  wall_time_ms newest_ = 0; // store time of the last record
};

} // namespace cafmq::inspection

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "actors/broker/store/integrity/key_index_scan.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// One pass over a store, in steps: the retained files, and then the log as far as it went at the
/// beginning, together with its consume queues and key index. It repairs indexes itself, and notes
/// corrupt records for repair from another replica (D33).
///
/// `step` may run in any thread. The writer calls the other functions, between steps.
class store_scan {
public:
  /// `resumes`: the log is read from the position that an interrupted pass has saved.
  store_scan(std::shared_ptr<store_contents> contents, bool resumes);

  /// Reads about `budget` bytes, and at least one record or retained file.
  void step(std::int64_t budget);
  /// Notes the corruption that the last step has found, unless the log was truncated or repaired
  /// meanwhile. Returns the bytes that the step has read.
  std::int64_t commit();
  /// A task for any thread, which saves the last committed position, or deletes it if the pass is
  /// over.
  /// This function and the next may also be called during a step.
  std::function<void()> position_saver();
  /// Whether the store may have a saved position.
  bool has_saved_position() const { return has_saved_position_; }
  bool is_over() const { return phase_ == phase::complete || phase_ == phase::abandoned; }
  bool is_complete() const { return phase_ == phase::complete; }

private:
  enum class phase : std::uint8_t { retained, log, key_slots, complete, abandoned };

  /// Units that were read ahead.
  struct unit_window {
    std::shared_ptr<stored_queue> queue;
    queue_offset from{};
    std::vector<queue_unit> units{};
  };

  void scan_retained_file();
  void scan_log();
  void compare_unit(std::span<const std::uint8_t> bytes, const record_view& record);

  std::shared_ptr<store_contents> contents_;
  phase phase_ = phase::retained;
  scan_position committed_;
  log_position resumed_at_; ///< 0: the pass covers the whole log
  bool has_saved_position_ = false;
  bool was_over_ = false; ///< at the last commit
  log_position next_;
  log_position end_;
  std::int64_t budget_ = 0;
  std::int64_t bytes_read_ = 0;
  std::int32_t unit_reads_ = 0; ///< in this step
  std::vector<log_gap> gaps_;
  key_index_scan keys_;
  std::map<const stored_queue*, unit_window> windows_;
};

} // namespace cafmq

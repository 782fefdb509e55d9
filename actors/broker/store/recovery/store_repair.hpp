#pragma once

#include <caf/expected.hpp>
#include <optional>
#include <string>

#include "actors/broker/store/log/flush_job.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// Why a store takes no messages, and the way back. After a failed write or sync nobody knows what
/// is on the disk: everything that may be lost is written again before the store promises anything.
///
///   sound --fail--> broken --run: all written again--> without room --run: the disk takes more-->
///   sound
class store_repair {
public:
  explicit store_repair(store_contents& contents) : contents_(contents) {}

  /// Why sends are refused now, a sentence; nullopt when they are not.
  std::optional<std::string> refusal() const;
  /// Whether a write or sync has failed, so that nothing may be flushed before a repair.
  bool is_broken() const { return !broken_.empty(); }
  bool is_due() const { return is_broken() || !no_room_.empty(); }

  void fail(const caf::error& why);
  /// As `fail`, of a sync: what these files should have got may be lost.
  void fail_to_sync(const caf::error& why, const derived_files& files);
  /// Removes refused bytes behind `end`; a repair does it when the disk refuses now.
  void cut_log(log_position end);
  bool is_disk_full() const { return disk_full_; }
  void set_disk_full(bool is_full) { disk_full_ = is_full; }

  /// Tries to mend everything. Returns whether sends are accepted. `synced`: up to where the log is
  /// on the disk; moves to its `end` when that is written again. It runs between bursts and
  /// flushes.
  bool run(log_position& synced, log_position end);
  /// Queues and index that were written again, for the next thorough flush to sync.
  derived_files take_written_again();

private:
  bool write_log_again(log_position synced, log_position end);
  bool write_derived_again();
  bool write_out_all();
  bool has_room(log_position end);

  store_contents& contents_;
  std::string broken_;  ///< why writing failed; empty: it works
  std::string no_room_; ///< why nothing more is taken, though what is here is safe again
  bool disk_full_ = false;
  bool cut_due_ = false;        ///< refused bytes still stand behind the end
  derived_files lost_;          ///< their sync failed: to be written again
  derived_files written_again_; ///< they wait for a sync
};

} // namespace cafmq

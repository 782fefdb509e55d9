#pragma once

#include <functional>
#include <memory>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/store/log/flush_job.hpp"
#include "actors/broker/store/log/log_progress.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"
#include "messages/storing.hpp"

namespace cafmq::writing {

/// Brings the log to the disk, on the flusher's thread, and queues and index on the checkpointer's.
/// One sync runs at a time, and the next takes all that was written meanwhile.
class log_syncer : writer_part {
public:
  using writer_part::writer_part;
  using continuation = std::function<void(const caf::error&)>;

  void start();
  void tick();
  /// Syncs what is written: now, or after the running sync.
  void sync_soon();
  void flush(bool thorough);
  /// Now, or else at the next tick.
  void flush_log_next();
  void flush_if_large();
  caf::result<log_synced> sync(const sync_log& request);
  /// `then` when the running sync has ended; at once if there is none.
  void after_running_sync(continuation then);

  bool is_syncing() const { return under_way_ != nullptr; }
  bool has_checkpoint() const { return checkpoint_ != nullptr; }
  void end_flushers();
  bool has_ended() const { return !flusher_ && !checkpointer_; }
  /// For the flusher or the checkpointer.
  void child_ended(const caf::down_msg& down);

private:
  enum class listing_phase : std::uint8_t { none, running, complete };

  bool is_flushing() const { return under_way_ || checkpoint_; }
  void list_queues();
  flush_job next_job(bool thorough);
  void finish(const std::shared_ptr<const flush_job>& job, const caf::error& problem);
  void start_checkpoint(const flush_job& whole);
  void finish_checkpoint(const std::shared_ptr<const flush_job>& job, const caf::error& problem);
  void take_flushed(const flush_job& job, const caf::error& problem);
  void settle_waiters();
  void start_flusher();

  flusher_handle flusher_;                      // null: it has ended, and so will this actor
  flusher_handle checkpointer_;                 // null: it is not running
  std::shared_ptr<const flush_job> under_way_;  // what the flusher does; null: nothing
  bool needs_checkpointer_ = false;             // for the rest of `under_way_`
  std::shared_ptr<const flush_job> checkpoint_; // what the checkpointer does; null: nothing
  listing_phase listing_ = listing_phase::none; // of the queues, for the next checkpoint
  bool is_thorough_postponed_ = false;          // until the running sync has ended
  log_position indexed_end_;                    // of the log, when the queues were last written
  log_waiters<continuation> waiters_;
  time_point thorough_due_{};
  time_point log_flush_due_{};
};

} // namespace cafmq::writing

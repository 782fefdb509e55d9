#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/replication_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/store/alert_table.hpp"
#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/broker/store/copy_waiters.hpp"
#include "actors/broker/store/file_worker_actor.hpp"
#include "actors/broker/store/integrity/scan_messages.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/repeat_window.hpp"
#include "actors/broker/store/sealer_actor.hpp"
#include "actors/broker/store/slow_requests.hpp"
#include "actors/broker/store/staged_copy.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "actors/broker/store/topic_deleter_actor.hpp"
#include "messages/gateway_requests.hpp"

namespace cafmq::writing {
/// To itself: retention has more to do. Sends that have arrived go first.
struct continue_cleaning {};
} // namespace cafmq::writing

CAFMQ_LOCAL_MESSAGE(cafmq::writing::continue_cleaning)

namespace cafmq::writing {

using inbox = extended_handle<commit_log_handle, void(commit_burst), void(flush_store),
                              void(clean_store), void(expire_copies), void(continue_cleaning),
                              void(continue_scan), void(posted_task)>;

struct commit_log_state;
using pointer = inbox::stateful_pointer<commit_log_state>;

/// So many bytes of log, and the rest of the segment before them, are checked again after a crash
/// at most, whatever the flush intervals say.
inline constexpr std::int64_t checkpoint_bytes_max = 1024ll * 1024 * 1024;

/// The inside of the commit log actor.
struct commit_log_state {
  static inline const char* name = "commit_log";

  struct waiting_send {
    caf::typed_response_promise<send_receipt> promise;
    send_receipt receipt;
    log_position end;                                     // of its last record
    bool wants_copy = false;                              // false: with WAIT=false
    caf::actor_clock::time_point taken{};                 // at the front door
    bool needs_replicas = false;                          // as in `local_send`
    bool is_send = true;                                  // false: for `confirm_log`
    std::optional<caf::actor_clock::time_point> stored{}; // of one that waits for copies
  };

  pointer self = nullptr;
  store_config config;
  commit_log_parts parts;
  placement where = placement::shared_thread;
  flusher_handle flusher;         // null: it has ended, and so will this actor
  flusher_handle checkpointer;    // writes queues and index; null: it is not running
  file_worker_handle file_worker; // null: it is not running

  /// Messages of the open burst, one batch after the other in the same topic.
  struct batch_run {
    std::shared_ptr<topic_meter> meter;
    message_type type = message_type::normal;
    size_tally sizes{};
  };

  log_waiters<waiting_send> sends; // of the open burst, and so are the charges and the runs
  std::vector<std::shared_ptr<void>> charges;
  std::vector<batch_run> runs;
  bool sync_asked = false; // by any of them
  bool burst_open = false;
  topic_name metered_topic; // of the last batch
  std::shared_ptr<topic_meter> meter;
  std::map<local_queue, message_queue_handle> watchers;
  slow_requests slow_sends;
  bool is_copy = false;              // of a master's log
  bool has_led = false;              // since it was a copy last, or since the start
  copy_waiters<waiting_send> copies; // sends that are stored, and not acknowledged yet
  bool expiry_due = false;           // a reminder is under way
  log_position deliveries_end;       // behind the last message that had waited in this broker
  log_position grants_end;           // behind the last lock or start position
  bool lacks_grants = false;         // the disk has refused the last ones
  repeat_window repeats;
  log_source_handle source; // lets slaves copy; null: there are none
  struct log_change {
    std::function<void()> run;
    std::function<bool()> keeps_files; // then it need not wait for a checkpoint
  };
  std::deque<log_change> log_changes; // they wait for background work
  topic_deleter deleter{*this};

  std::shared_ptr<const flush_job> under_way;  // what the flusher does; null: nothing
  std::shared_ptr<const flush_job> checkpoint; // the rest of a thorough flush; null: none
  enum class listing_phase : std::uint8_t { none, running, complete };
  listing_phase listing = listing_phase::none; // of the queues, for the next checkpoint
  log_waiters<caf::typed_response_promise<log_synced>> syncs;
  std::optional<caf::error> ending; // why this actor ends, once it is asked to
  bool refusing = false;            // what the log lines said last
  caf::actor_clock::time_point thorough_due{};
  caf::actor_clock::time_point log_flush_due{};

  metadata_store_handle position_source; // null: nothing is known of consumers
  consumer_positions consumers;
  bool awaits_positions = false;
  log_expiry master_expiry; // as the metadata has it
  std::int64_t retention_rounds = 0;
  std::int64_t damage_round = 0; // in which damage was last found
  caf::actor_clock::time_point last_retention_tick;
  bool skips_retention_round = false;
  bool is_search_due = false;      // for stalls
  bool cleans_at_any_hour = false; // an operator has asked; until nothing more has expired
  struct sealing_round {
    std::shared_ptr<sealing_job> job;
    wall_time_ms time = 0;
    log_position log_end; // is synced first
    std::vector<caf::typed_response_promise<retention_done>> waiters;
    bool is_running = false;
  };
  std::unique_ptr<sealing_round> sealing;
  bool is_clean_due = false; // when `sealing` or a change of the log is done
  std::vector<caf::typed_response_promise<retention_done>> clean_waiters; // for the next round
  sealer_handle sealer;                                                   // null: it is not running
  std::shared_ptr<const tier_policy> tier_facts;                          // of this master epoch
  std::pair<std::int64_t, log_position> tier_seen{-1, {}};
  alert_table alerts;
  std::unique_ptr<backlog_search> backlogs; // null: no search is in progress
  staged_copy staged;
  wall_time_ms last_backup = 0;

  std::shared_ptr<store_scan> scan; // null: none is in progress
  std::optional<caf::actor_clock::time_point> scan_began, last_repair;
  caf::actor_clock::time_point scan_save_due{};
  std::int64_t scan_epoch = -1; // the last master epoch for which the scan has paused
  integrity_status integrity;

  message_store& store() { return *parts.store; }
  auto now() const { return self->clock().now(); }
  wall_time_ms record_time() const {
    return (parts.record_clock ? parts.record_clock : parts.clock)();
  }

  // Everything that the mailbox holds becomes one burst.
  void open_burst();
  caf::result<send_receipt> take(const local_send& batch);
  caf::result<send_receipt> confirm(const earlier_send& earlier, const local_send& batch,
                                    bool wants_sync);
  void take_unanswered(const local_send& batch);
  void append_failed(const caf::error& why);
  void close_burst();
  void tell_advanced(const std::vector<advanced_queue>& advanced);
  void refuse_waiting(const caf::error& why);
  void tell_recovery();
  void tell_damage();
  void tell_change();
  void report();
  void note(const local_send& batch);
  void count_stored();
  void tell_slow(const waiting_send& send);
  void settle();

  // Flushing.
  void flush_tick();
  void flush_if_large();
  void list_queues();
  void flush(bool thorough);
  void finish(std::shared_ptr<const flush_job> job, const caf::error& problem);
  void start_checkpoint(const flush_job& thorough);
  void finish_checkpoint(const std::shared_ptr<const flush_job>& job, const caf::error& problem);
  void take_flushed(const flush_job& job, const caf::error& problem);
  bool is_flushing() const { return under_way || checkpoint; }
  void start_flusher();
  void end_flusher();
  void flusher_ended(const caf::error& why);
  void checkpointer_ended(const caf::error& why);

  // Retention: commit_log_retention_actor.cpp.
  std::optional<wall_time_ms> confirmed_time() const;
  wall_time_ms retention_time() const;
  void keep_needed_segments();
  get_consumer_positions positions_query();
  void request_facts(const std::function<void(const caf::error&)>& then);
  void fetch_positions(bool then_clean);
  bool was_suspended() const;
  bool is_tick_overdue() const;
  void retention_tick();
  void start_cleaning();
  void watch_clock();
  void find_starts();
  void clean();
  void move_starts();
  void finish_clean();
  void continue_when_idle();
  caf::result<retention_done> clean_now(const run_retention& request);
  void drop(const std::vector<store_alert>& dropped);
  void search_stalls();
  /// With the drops and the backup from before the start.
  void load_alerts();
  std::vector<store_alert> all_alerts();

  // The background job: commit_log_sealing_actor.cpp.
  const sealer_handle& running_sealer();
  const file_worker_handle& running_file_worker();
  void post_file_task(file_task task);
  void child_ended(const caf::down_msg& down);
  void run_on_sealer(file_task job, const std::function<void()>& then);
  void run_sealing_if_synced();
  void remove_expired();
  /// Returns whether a refresh is in progress. If not, `refresh_catalog` is quick.
  bool refresh_large_catalog();
  void apply_catalog();
  void advance_tier();
  caf::result<metadata_saved> append_catalog(const catalog_change& change);

  // The scan, and repairs: commit_log_scan_actor.cpp.
  void start_scan_if_due();
  void scan_next();
  void note_repair();
  void report_repairs();
  void add_integrity(store_status& to);

  // Metadata records: commit_log_metadata_actor.cpp.
  caf::result<metadata_saved> append_records(const append_metadata& records);
  caf::result<send_receipt> confirm_all(const confirm_log& request);
  queue_offset metadata_end();
  void tell_metadata_store();

  // Others who count on the log.
  caf::result<log_synced> sync_now();
  void answer_syncs(const caf::error& problem);

  // Copies on other members: commit_log_copies_actor.cpp.
  caf::error not_master() const;
  bool may_store() const;
  /// Why new messages would have too few replicas; nullopt: they would not.
  std::optional<std::string> replica_shortage() const;
  /// D20: timers and consumers go on below minInSyncReplicas. A message is then synced before it is
  /// shown, or its source is marked as done, so that a power failure cannot take it back.
  bool is_only_copy() const {
    return copies.rule() == copy_rule::all_copies && copies.lacks_replicas();
  }
  void acknowledge(waiting_send send, std::chrono::milliseconds patience = {});
  log_health health();
  void answer(waiting_send& send, copy_verdict verdict);
  void settle_copies();
  void watch_copies();
  void advance_copies(const copies_advanced& news);
  caf::result<log_extent> change_log(std::function<caf::expected<void>()> change,
                                     std::function<bool()> keeps_files);
  caf::result<log_extent> lead(const lead_log& order);
  caf::result<log_extent> follow(const begin_copy& how);
  caf::result<copy_appended> take_retained(const append_retained& more);
  caf::expected<copy_appended> append(const log_piece& piece);
  caf::result<log_healed> heal(const heal_log& gift);
  void let_copy();
  void tell_source();

  // The rest.
  void follow_settings();
  void watch(const local_queue& queue);
  store_status status();
  void stop(caf::error reason);
  void close();
};

} // namespace cafmq::writing

#pragma once

#include <caf/expected.hpp>
#include <cassert>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "actors/broker/shared/step_limit.hpp"
#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/log/flush_job.hpp"
#include "actors/broker/store/log/log_progress.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/log/log_writer.hpp"
#include "actors/broker/store/recovery/checkpoint_listing.hpp"
#include "actors/broker/store/recovery/log_healing.hpp"
#include "actors/broker/store/recovery/store_recovery.hpp"
#include "actors/broker/store/recovery/store_repair.hpp"
#include "actors/broker/store/sealed/early_deletion.hpp"
#include "actors/broker/store/sealed/expiry_scope.hpp"
#include "actors/broker/store/sealed/file_removal.hpp"
#include "actors/broker/store/sealed/retention_policy.hpp"
#include "actors/broker/store/sealed/sealing_job.hpp"
#include "actors/broker/store/store_clock.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/broker/store/tier/catalog_tracker.hpp"
#include "messages/admin.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/copying.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

class store_scan;

/// Who writes a store that is opened.
enum class store_writer : std::uint8_t {
  master, ///< it goes on at once
  open,   ///< it is not known yet: `lead` or `begin_copy` say so
  other,  ///< another process: the files are only checked, and the store cannot be used
};

/// The address that stands in records and message ids.
struct store_host {
  std::uint32_t address = 0; ///< IPv4, host order
  std::int32_t port = 0;
};

/// File work that any thread may do.
using file_task = std::function<void()>;

/// The writer of a store: log, consume queues, key index, checkpoint. Single-threaded; readers use
/// `view()`.
///
/// Sends are stored in bursts: any number of `append`, then `commit` writes all of them with one
/// call, and `publish` enters them into queues and index. Until `publish` the whole burst can be
/// undone, and is, when a write fails. Another thread syncs the log meanwhile (`start_sync`), and a
/// store that holds back shows consumers only what `confirm` has passed.
///
/// Its parts: `log_writer` brings records into the log, `burst_dispatch` into queues and index,
/// `log_progress` says how far they are, and `store_repair` leads back after an error.
class message_store {
public:
  /// Locks, loads and recovers. `directory` must outlive the store. Errors: store_locked,
  /// store_corrupt, io_error.
  static caf::expected<std::unique_ptr<message_store>>
  open(store_directory& directory, const store_config& config, store_host host,
       const std::string& abort_text, wall_time_ms now, store_writer writer = store_writer::master);

  std::shared_ptr<const store_view> view() const { return view_; }
  const recovered_store& recovered() const { return recovered_; }
  /// Whether the directory is a copy of the one that this store was last opened in.
  bool is_restored() const { return is_restored_; }
  /// What the start has restored or accepted, one sentence each.
  const std::vector<std::string>& remarks() const { return remarks_; }
  /// The metadata files that the store must have; its owner adds those that it writes.
  const std::shared_ptr<metadata_roster>& metadata_files() const { return roster_; }
  /// The places of the log that cannot be read any more.
  damage_table& damage() const { return contents_->damage; }
  /// The same as sentences that say what to do.
  std::vector<std::string> problems_of(const std::vector<log_gap>& damage) const {
    return describe_damage(damage, contents_->log.segment_bytes(),
                           contents_->directory.description());
  }

  /// Puts the records of another copy of the log in the place of damaged ones. Pre: no burst is
  /// open. Errors: as the function of this name.
  caf::expected<log_position> heal(log_position at, std::span<const std::uint8_t> records) {
    assert(!has_burst());
    auto healed = cafmq::heal(*contents_, at, records);
    if (at >= begin() && at < cleaning_.deleted_until) { // it may lower a start that was moved
      cleaning_.is_moving_starts = false;
      expiry_scope_ = {};
    }
    find_messages_end();
    if (healed) contents_->repeats.load(contents_->log, at, *healed);
    return healed;
  }

  std::shared_ptr<store_scan> begin_scan(bool resumes = false);
  /// Writes the units that readers and the scan have corrected. Pre: no burst is open.
  void save_repairs();

  /// Consumers that read more than `bytes` behind the end of the log are sent to this member. It
  /// takes no lock, so it comes before the first read.
  void send_old_reads_to(std::int64_t member, std::int64_t bytes) {
    contents_->old_reads_member = member;
    contents_->old_reads_behind = bytes;
  }

  /// Runs tasks on another thread, in order, until `close`. Without it the writer does them itself,
  /// and makes no segment ahead.
  void use_worker(std::function<void(file_task)> worker) { worker_ = std::move(worker); }

  /// For a change of live keys only.
  void use_settings(const store_config& config) {
    contents_->config = config;
    jumps_.set_restore(config.restored_at_ms, config.restored_from_ms);
  }

  /// Checks a producer's batch and gives its messages their places. The receipt holds after
  /// `commit`. Errors: message_illegal; not_supported, when one is to be delayed, but
  /// not in the topic of those that wait, or belongs to a transaction; service_not_available, when
  /// a segment cannot be made.
  caf::expected<send_receipt> append(const local_send& batch, wall_time_ms now);
  /// The same, but it ignores the limits of disk use while any space is left.
  caf::expected<send_receipt> append_to_full_disk(const local_send& batch, wall_time_ms now);
  repeat_index& repeats() { return contents_->repeats; }
  bool has_burst() const { return writer_.end() != visible_ || !burst_.empty(); }
  /// Writes the burst. Error: service_not_available with the reason; the burst is undone and the
  /// store refuses sends until `probe`.
  caf::expected<void> commit();
  /// Syncs the log in this thread, where no send waits. Errors: as `commit`.
  caf::expected<void> sync();
  /// Enters the burst into queues and index, shows it to readers, and says which queues grew. An
  /// I/O error of queues or index makes the store refuse sends; the messages themselves are safe in
  /// the log.
  std::vector<advanced_queue> publish(wall_time_ms now);

  /// Why sends are refused now, a sentence; nullopt when they are not.
  std::optional<std::string> refusal() const { return repair_.refusal(); }
  /// Whether a write or sync has failed, so that nothing may be flushed before a probe.
  bool is_broken() const { return repair_.is_broken(); }
  bool needs_probe() const { return repair_.is_due(); }
  /// After an error: tries to write and sync again. Returns whether sends are accepted. It runs
  /// between flushes. Pre: no burst is open.
  bool probe();

  /// Bytes of the log that are not known to be on the disk.
  std::int64_t unsynced_bytes() const { return visible_ - synced_; }
  /// Bytes of the log since the last thorough flush.
  std::int64_t bytes_since_checkpoint() const { return visible_ - checkpoint_end_; }
  /// Describes a flush, and touches no file. `thorough`: of queues and index, too. Pre: the store
  /// is not broken: a sync that succeeds says nothing of pages that an earlier one dropped.
  flush_job start_flush(bool thorough);
  /// The same for a sync that sends wait for: of the log alone.
  flush_job start_sync();
  /// Before a thorough one: lists `budget` more queues for the manifest. False: none is left.
  bool continue_listing(std::size_t budget) { return listing_.advance(*contents_, budget); }
  /// `job` was synced, or failed with `problem`. A thorough one moves the checkpoint.
  void finish_flush(const flush_job& job, const caf::error& problem);

  /// Whether something waits for a thorough flush: segments that are due, or a start that had to
  /// make queues again and should not have to do so twice.
  bool wants_thorough_flush() const { return retention_waits_ || checkpoint_due_; }
  bool retention_waits() const { return retention_waits_; }
  /// Applies retention, and first copies pending records out of the segments that it deletes.
  /// `hour` is the local hour. With `limit`, nothing expires that the master has kept, unless the
  /// disk is full. Pre: no burst is open.
  caf::expected<void> clean(wall_time_ms now, int hour, const consumer_positions& consumers = {},
                            std::optional<log_expiry> limit = {});
  /// `clean` in parts, so that sends need not wait. Null: there is nothing to run. Until
  /// `finish_clean`, the log must not be truncated or cleaned.
  std::shared_ptr<sealing_job> begin_clean(wall_time_ms now, int hour,
                                           const consumer_positions& consumers,
                                           std::optional<log_expiry> limit);
  /// Whether sends are refused for lack of the room that the job makes, so that the whole round
  /// should run before the next one arrives. A large store keeps accepting them instead.
  bool is_clean_urgent() const {
    return cleaning_.is_forced && cleaning_.decision.refuse_sends && !is_large();
  }
  /// Syncs the log, and runs the job in this thread.
  void run_clean();
  /// After the job has run: the deletion of files, which another thread may do. Null: there is
  /// none, or sends depend on that room. The next part does it if nobody else has.
  file_task begin_removal(const consumer_positions& consumers);
  /// After the job and the deletion, if there are any: moves the starts of `budget` more queues.
  /// False: `finish_clean` is next. Deleted segments stay readable until then, so that no queue
  /// starts before the log.
  bool continue_clean(const consumer_positions& consumers, std::size_t budget);
  caf::expected<void> finish_clean(const consumer_positions& consumers);
  /// The segments from `wanted` on stay while the disk has room, and those from `needed` on also
  /// when sends are refused.
  void keep_local_from(log_position wanted, log_position needed = {INT64_MAX}) {
    kept_local_from_ = {wanted, needed};
  }
  /// Whether it has ever had a delayed message or a transaction.
  bool has_deferred_messages() const;
  /// Where the log would begin after `clean`; 0: where it does.
  log_position next_begin(wall_time_ms now, int hour) const;
  /// Lets each queue begin where its topic's retention has it, for a store that begins to serve.
  /// The next `clean` of a master reports what has expired since a master last did.
  void find_starts(const consumer_positions& consumers, wall_time_ms now);
  /// The same in slices, so that a new master serves meanwhile. `clean` must wait for the last one.
  void begin_finding_starts(const consumer_positions& consumers, wall_time_ms now);
  void continue_finding_starts(const consumer_positions& consumers, std::size_t budget);
  bool is_finding_starts() const { return start_search_.has_value(); }
  struct cleaned_log {
    std::size_t segments = 0;         ///< that were deleted
    std::size_t unexpired = 0;        ///< so many of them to make room
    std::int64_t carried = 0;         ///< pending records
    std::vector<store_alert> dropped; ///< one of each kind
    bool has_more = false;            ///< call `clean` again soon
    std::size_t short_lived = 0;      ///< so many were uploaded, or had mostly expired
    bool has_expired = false;         ///< anything, also within a segment or a retained file
  };
  /// What the last `clean` did, also when it ended in an error.
  const cleaned_log& cleaned() const { return cleaned_; }
  /// Keeps a drop in the manifest, so that it is still reported after a restart.
  void note_drop(const store_alert& dropped, wall_time_ms now);
  const recent_drops& drops() const { return drops_; }
  /// 0: none is known.
  wall_time_ms last_backup() const;
  /// Tells retention what both clocks show. Returns a jump of the wall clock since the last call.
  std::optional<clock_jump> observe_clock(wall_time_ms wall,
                                          std::chrono::steady_clock::time_point steady);
  /// Retention is given the replicas' time, while files are dated by this machine's clock. From now
  /// on, the store times in the log say how old a segment is at least.
  void distrust_file_times() { trusts_file_times_ = false; }
  /// As `find_stalls`, and records that were set aside.
  std::vector<store_alert> stalls(const consumer_positions& consumers, wall_time_ms now,
                                  wall_time_ms next_timer) const;
  std::int64_t retained_bytes() const { return contents_->sealed.retained.snapshot()->bytes(); }
  /// 0 in memory.
  std::int32_t disk_used_percent() const { return contents_->directory.used_percent(); }
  /// To be asked after each burst; looks at the disk now and then. Whether `clean` should run now,
  /// because the oldest messages give way to new ones here and the room ends. Otherwise sends are
  /// refused before it does.
  bool is_disk_filling();
  /// Deletes a topic's messages, for later starts, too, though the log keeps them until retention
  /// takes their segments. Pre: no burst is open. Error: io_error; a restart completes what was
  /// begun.
  caf::expected<void> remove_topic(const topic_name& topic);
  /// For those who do its steps themselves, and the slow ones on another thread.
  std::shared_ptr<store_contents> contents_to_change() { return contents_; }
  bool may_have_messages(const topic_name& topic) const;
  bool knows(const topic_deletion& deletion) const;
  /// It comes before the queues go, so that no start enters again what the log still holds. Pre: no
  /// burst is open. Error: io_error.
  caf::expected<void> add_deletion(const topic_deletion& deletion);

  // -- the tier (message_store_tier.cpp) ----------------------------------------------------------

  /// For the uploader, which only reads it.
  std::shared_ptr<const store_contents> contents() const { return contents_; }
  const clock_jumps& jumps() const { return jumps_; }
  /// Takes over the newest confirmed catalog of the log. Returns whether that is another one.
  bool refresh_catalog();
  /// The same in parts, for a large store. Another thread runs the result. Null: that is not
  /// needed.
  file_task begin_catalog_refresh();
  /// After that task: applies the catalog to `budget` more queues. False: none is left.
  bool continue_catalog_refresh(std::size_t budget);
  bool is_refreshing_catalog() const { return catalog_.is_refreshing(); }
  /// The log is synced and confirmed up to here.
  log_position stable_end() const { return std::min(synced_, acknowledged_); }
  /// Whether all catalogs in the log are synced, shown, and taken over.
  bool is_catalog_settled() const;
  /// Whether the catalog came with a copy of the directory.
  bool is_catalog_restored() const { return catalog_.is_restored(); }
  /// Adds it to the burst, also on a full disk, since it is what frees the disk. Error:
  /// service_not_available.
  caf::expected<void> append_catalog(std::string_view encoded, wall_time_ms now);
  tier_status tier() const;

  // -- a log that has copies, or is one (message_store_copies.cpp). Pre: no burst is open --------

  /// The log goes on as a master's, in a new epoch (`log_epochs::begin_next`). Error: io_error.
  caf::expected<void> lead(std::int64_t epoch);
  /// The log becomes a copy of another one; errors as `begin_copy` says.
  caf::expected<void> begin_copy(const cafmq::begin_copy& how);
  /// Whether that removes no record, queue or epoch, so that a checkpoint in progress stays true.
  bool keeps_files(const cafmq::begin_copy& how) const;
  /// Opens or, unlike the others, continues a burst with the next piece of the copy: whole records,
  /// the blank that ends a segment, or damaged bytes. Errors: invalid_parameter, when the log does
  /// not end where the piece begins; store_corrupt, when a record does not fit there: what came
  /// before it is taken; service_not_available.
  caf::expected<void> append_copy(const log_piece& piece, wall_time_ms now);
  /// What the next truncation removes counts as acknowledged, whatever a crash has forgotten.
  void assume_acknowledged() { acknowledged_ = visible_; }
  /// So does what these lossy cuts have removed. Call it regularly.
  void note_lossy_cuts(const std::vector<log_cut>& cuts);
  /// Adds pending records of the master's expired segments. Returns the position from which more
  /// are needed. Error: io_error.
  caf::expected<log_position> append_retained(std::span<const std::uint8_t> records);
  /// Topics that were deleted in the copied log. Error: io_error.
  caf::expected<void> copy_deletions(const std::vector<topic_deletion>& deletions);
  /// Whether what is published is hidden from consumers until `confirm` shows it.
  void hold_back(bool on) { holds_back_ = on; }
  /// Whether all that is stored from now on counts as acknowledged. Error: io_error.
  caf::expected<void> set_acknowledges_all(bool all);
  /// Consumers may see what lies before `end`. Returns the queues that grew for them.
  std::vector<advanced_queue> confirm(log_position end);
  log_extent extent() const;

  /// Writes and syncs everything, and marks the end as clean. Pre: as `probe`. Error: io_error; the
  /// next start then checks the store as after a crash.
  caf::expected<void> close();

  log_position begin() const { return contents_->log.begin(); }
  log_position end() const { return visible_; }
  /// Only metadata records follow.
  log_position messages_end() const { return {contents_->messages_end.load()}; }
  log_position burst_end() const { return writer_.end(); }
  log_position synced_end() const { return synced_; }

private:
  message_store(store_directory& directory, const store_config& config, store_host host);

  caf::expected<void> start(const std::string& abort_text, wall_time_ms now, store_writer writer);
  log_progress progress() const { return {writer_.written(), synced_, visible_}; }
  caf::expected<void> check(const local_send& batch) const;
  wall_time_ms next_store_time(wall_time_ms now);
  wall_time_ms closed_at(std::size_t segment, wall_time_ms now) const;
  bool forget_checkpoint();
  void doubt_end(const cafmq::begin_copy& how);
  caf::expected<void> prepare_truncation(log_position end);
  caf::expected<void> cut_back(const cafmq::begin_copy& how);
  caf::expected<void> begin_anew(const cafmq::begin_copy& how);
  log_position resumable_until(const cafmq::begin_copy& how) const;
  std::optional<std::string> copy_refusal() const;
  bool has_space_left() const;
  bool fits_full_disk(const log_piece& piece) const;
  void truncate_hidden(log_position end);
  void go_on_at(log_position end);
  void find_messages_end();
  /// Whether there is only metadata from here on.
  bool is_metadata_from(log_position position) const;
  void show_published(std::vector<advanced_queue>& advanced);
  caf::expected<void> append_piece(const log_piece& piece, wall_time_ms now);
  caf::expected<void> append_record(const record_view& record, std::span<const std::uint8_t> bytes,
                                    wall_time_ms now);
  caf::expected<void> append_damaged(std::span<const std::uint8_t> bytes, std::int64_t left);
  caf::expected<void> find_copied_queue(const record_view& record, wall_time_ms now);
  std::optional<log_gap> damage_behind(log_position from, log_position to) const;
  static caf::error unavailable(const std::string& reason);
  bool is_over_disk_limit() const;
  void look_at_disk();
  caf::error fail_writing(const caf::error& why);
  void undo_burst();
  /// At once if the disk is nearly full, because the task may make room.
  void in_background(file_task task) const;
  /// Whether the writer cannot visit all queues in one step.
  bool is_large() const { return contents_->queues.size() > entries_per_step; }
  /// For a task that visits all queues.
  void walk_in_background(file_task task) const;
  /// Lets the worker free a large table.
  void release(std::shared_ptr<const void> table) const;

  // message_store_deletions.cpp
  bool has_undone_deletion(const cafmq::begin_copy& how) const;
  caf::expected<void> copy_afresh(cafmq::begin_copy how);
  caf::expected<void> confine_deletions(const cafmq::begin_copy& how);

  // message_store_retention.cpp
  retention_decision due_segments(wall_time_ms now, int hour) const;
  void keep_unchecked(retention_decision& decision);
  std::shared_ptr<sealing_job> make_job(const consumer_positions& consumers, wall_time_ms now);
  bool needs_room() const;
  void apply_job(const sealing_job& job, const consumer_positions& consumers);
  caf::expected<void> finish_removal(file_removal& removal);
  caf::expected<void> remove_derived_files();
  caf::expected<void> expire_derived(const consumer_positions& consumers);
  caf::expected<void> expire_queues(const consumer_positions& consumers, std::size_t budget);
  /// Returns how many records it has read.
  caf::expected<std::size_t> expire_queue(stored_queue& queue, log_position log_begin,
                                          const consumer_positions& consumers);
  void note_expired_dead_letters(const consumer_positions& consumers, const local_queue& queue,
                                 const carry_forward::offset_range& expired);
  void remove_unacknowledged(wall_time_ms now);

  // message_store_tier.cpp
  caf::expected<void> load_catalog();
  queue_offset catalog_end() const;

  // message_store_manifest.cpp
  caf::expected<void> check_manifest(wall_time_ms now, bool has_crashed);
  void begin_manifest();
  store_manifest current_manifest() const;
  /// Leaves out the retained files of a range, which are about to be replaced.
  caf::expected<void> save_manifest(log_position unlisted_begin = {},
                                    log_position unlisted_end = {});
  /// For a change that nothing waits for.
  void save_manifest_soon();
  void add_manifest(flush_job& job);

  std::shared_ptr<store_contents> contents_;
  std::shared_ptr<const store_view> view_;
  store_host host_;
  recovered_store recovered_;
  std::function<void(file_task)> worker_;

  store_clock clock_;
  log_writer writer_;
  burst_dispatch burst_;
  log_position visible_; ///< where the open burst began; equal to the writer's end between bursts
  bool is_copy_ = false;
  bool holds_back_ = false;
  /// Published, and not shown yet: by the end of their burst.
  std::deque<std::pair<log_position, std::vector<advanced_queue>>> hidden_;
  std::vector<advanced_queue> published_early_; ///< while the open burst was made
  std::shared_ptr<stored_queue> copied_queue_;  ///< of the last copied record
  log_position synced_;
  store_repair repair_;

  store_checkpoint checkpoint_;
  store_file_ptr checkpoint_file_;
  log_position checkpoint_end_;
  std::int64_t checkpoint_series_ = 0; ///< grows when the checkpoint is forgotten
  bool checkpoint_due_ = false;        ///< it was forgotten, so that a crash now costs much
  bool retention_waits_ = false;
  cleaned_log cleaned_;
  std::vector<store_alert> unreported_; ///< by `find_starts`
  recent_drops drops_;
  log_position looked_at_disk_; ///< the log's end then
  clock_jumps jumps_;
  bool trusts_file_times_ = true;
  struct kept_segments {
    log_position wanted{INT64_MAX};
    log_position needed{INT64_MAX};
  };
  kept_segments kept_local_from_;
  std::shared_ptr<sealing_progress> sealing_ = std::make_shared<sealing_progress>();
  wall_time_ms next_review_ = 0;
  struct derived_removal {
    std::mutex mutex;
    log_position until; ///< where the log began when the last one was started
    caf::error problem;
  };
  std::shared_ptr<derived_removal> derived_removal_ = std::make_shared<derived_removal>();
  struct cleaning {
    std::shared_ptr<sealing_job> job;
    std::shared_ptr<file_removal> removal;
    retention_decision decision;
    wall_time_ms now = 0;
    log_position deleted_until; ///< the log begins here once all starts have moved
    bool is_moving_starts = false;
    bool is_forced = false; ///< it deletes unexpired messages to make room
    bool has_job = false;
    bool repeats = false;
    caf::error problem; ///< why the job has not run, or has failed
  };
  cleaning cleaning_;
  expiry_scope expiry_scope_;
  expired_bytes expired_;
  struct start_search {
    consumer_positions former; ///< as of the master's last round
    clock_jumps former_clock;
    wall_time_ms now = 0;
    local_queue next{};
  };
  std::optional<start_search> start_search_;
  // As of the last `observe_clock`, and when retained records were last copied from or to here.
  std::chrono::steady_clock::time_point steady_now_, retained_read_at_;
  std::optional<std::chrono::steady_clock::time_point> retained_copied_at_;

  catalog_tracker catalog_{contents_};

  store_manifest manifest_; ///< as it was saved last
  std::shared_ptr<manifest_file> manifest_file_;
  std::shared_ptr<metadata_roster> roster_ = std::make_shared<metadata_roster>();
  bool is_manifest_due_ = true;
  log_position listed_end_; ///< of the log when the queues were listed for it
  checkpoint_listing listing_;
  log_position acknowledged_;
  bool is_restored_ = false;
  std::vector<std::string> remarks_;
};

} // namespace cafmq

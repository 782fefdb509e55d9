#include "actors/broker/store/message_store.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

#include "actors/broker/store/indexes/earlier_send.hpp"
#include "actors/broker/store/integrity/retained_repair.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/store_scan.hpp"
#include "actors/broker/store/recovery/unfinished_restore.hpp"
#include "actors/broker/store/small_files.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/codec/text_checksum.hpp"
#include "messages/metadata_log.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

constexpr const char* abort_path = "abort";
/// How often it is looked whether the disk fills up.
constexpr std::int64_t bytes_between_looks = 1024 * 1024;

/// A flush searches all queues for busy ones. With many queues it does so only as often as the log
/// grows by a few bytes for each, so that the sync of one record stays cheap.
bool is_queue_search_due(const queue_table& queues, log_position from, log_position to) {
  constexpr std::int64_t few_queues = 256, bytes_per_queue = 16, stride_max = 4 << 20;
  const auto count = static_cast<std::int64_t>(queues.additions());
  const auto stride = std::min(count * bytes_per_queue, stride_max);
  return count <= few_queues || from.value / stride != to.value / stride;
}

/// Rewrites those that have one flipped bit, and returns their paths.
std::vector<std::string> correct_small_files(store_directory& directory) {
  std::vector<std::string> paths;
  const auto rewrite = [&](const char* path, const auto& corrected_text) {
    const auto stored = directory.read_small(path);
    if (!stored || !*stored) return;
    if (const std::optional<std::string> text = corrected_text(**stored);
        text && directory.write_small(path, *text))
      paths.emplace_back(path);
  };
  rewrite(epochs_path, [](const std::string& stored) {
    constexpr std::size_t tried_bytes_max = 16 * 1024;
    const auto is_valid = [](std::string_view text) { return read_epochs(text).has_value(); };
    return is_valid(stored) ? std::nullopt : correct_by_trial(stored, tried_bytes_max, is_valid);
  });
  for (const auto* path : {deletions_path, damage_path, repaired_keys_path})
    rewrite(path, [](const std::string& stored) {
      const auto checked = check_text(stored);
      return checked.state == checked_text::result::repaired
               ? std::optional{with_text_checksum(checked.text)}
               : std::nullopt;
    });
  return paths;
}

caf::error check_small_files(const store_directory& directory) {
  for (const auto* path : {deletions_path, damage_path, repaired_keys_path})
    if (const auto stored = directory.read_small(path);
        stored && *stored && check_text(**stored).state == checked_text::result::corrupt)
      return make_error(errc::store_corrupt,
                        checksum_failure(directory.description() + "/" + path));
  return {};
}

} // namespace

caf::error message_store::unavailable(const std::string& reason) {
  return make_error(errc::service_not_available, "the broker is not accepting messages: " + reason);
}

message_store::message_store(store_directory& directory, const store_config& config,
                             store_host host)
    : contents_(std::make_shared<store_contents>(directory, config)),
      view_(std::make_shared<store_view>(contents_)), host_(host), writer_(contents_->log),
      burst_(*contents_), repair_(*contents_),
      manifest_file_(std::make_shared<manifest_file>(directory)) {}

caf::expected<std::unique_ptr<message_store>>
message_store::open(store_directory& directory, const store_config& config, store_host host,
                    const std::string& abort_text, wall_time_ms now, store_writer writer) {
  std::unique_ptr<message_store> store{new message_store{directory, config, host}};
  if (auto started = store->start(abort_text, now, writer); !started) return started.error();
  return store;
}

caf::expected<void> message_store::start(const std::string& abort_text, wall_time_ms now,
                                         store_writer writer) {
  auto& directory = contents_->directory;
  if (auto locked = directory.lock(); !locked) return locked;
  if (auto refused = check_restore_finished(directory)) return refused;
  auto abort_file = directory.read_small(abort_path);
  if (!abort_file) return abort_file.error();
  const auto corrected = correct_small_files(directory);
  if (auto corrupt = check_small_files(directory)) return corrupt;
  if (auto loaded = contents_->log.load(); !loaded) return loaded;
  if (auto loaded = contents_->queues.load(); !loaded) return loaded;
  if (auto loaded = contents_->index.load(); !loaded) return loaded;
  if (auto loaded = contents_->deletions.load(); !loaded) return loaded;
  if (auto loaded = contents_->epochs.load(); !loaded) return loaded;
  if (auto loaded = contents_->damage.load(); !loaded) return loaded;
  const auto repaired = repair_retained_indexes(*contents_);
  if (auto loaded = contents_->sealed.retained.load(); !loaded) return loaded;
  if (auto complete = check_manifest(now, abort_file->has_value()); !complete) return complete;
  for (const auto& path : repaired)
    remarks_.push_back("the index in " + path + " was corrupt, and is rebuilt from its records");
  for (const auto& path : corrected)
    remarks_.push_back(path + " differed from its checksum in one bit, and is restored");
  contents_->integrity->repaired_files += std::ssize(corrected);
  contents_->sealed.retained.set_deletions(contents_->deletions.all());
  const bool is_clean = !*abort_file && ends_soundly(*contents_);
  const auto exit = is_clean ? last_exit::clean : last_exit::crash;
  auto checkpoint = load_checkpoint(directory);
  if (!checkpoint) return checkpoint.error();
  if (writer == store_writer::other) return caf::unit;
  if (is_restored_) checkpoint->synced_end = {}; // the log may have been copied first
  checkpoint_ = *checkpoint;
  // A recovery changes files. If it is cut short, the next start may not take them for complete.
  if (auto written = directory.write_small(abort_path, abort_text); !written) return written;
  auto recovered = recover(*contents_, exit, checkpoint_, now, manifest_.synced,
                           manifest_.lacks_keys && contents_->config.message_index_enable);
  if (!recovered) return recovered.error();
  recovered_ = *recovered;
  recovered_.exit = exit;
  if (!recovered_.rebuilt_for.empty()) ++contents_->integrity->repaired_files;
  checkpoint_due_ = checkpoint_ != *checkpoint;
  if (checkpoint_.synced_end > recovered_.end) checkpoint_.synced_end = {};
  clock_.start(recovered_.newest_time != 0 ? recovered_.newest_time : checkpoint->log_time);
  visible_ = recovered_.end;
  writer_.start_at(visible_);
  find_messages_end();
  if (!planted(bug::forget_keys_at_start))
    contents_->repeats.load(contents_->log, manifest_.marked_from.value_or(visible_), visible_);
  synced_ = checkpoint_end_ = exit == last_exit::crash ? recovered_.checked_from : visible_;
  // Consumers are about to see what the process had written and not synced yet when it died.
  if (contents_->config.flush_disk == flush_disk_type::sync_flush)
    if (auto synced = sync(); !synced) return synced;
  contents_->copy_end.store(visible_.value, std::memory_order_release);
  contents_->log_end.store(visible_.value, std::memory_order_release);
  contents_->newest_time.store(clock_.newest(), std::memory_order_relaxed);
  const auto checked_from =
    contents_->config.check_crc_on_recover ? recovered_.checked_from : recovered_.end;
  contents_->checked_from.store(checked_from.value, std::memory_order_relaxed);
  static_cast<void>(contents_->damage.save()); // on a full disk the next flush tries again
  // Now, because the creation syncs a folder. After an error, the next flush tries again.
  if (auto written = write_checkpoint(directory, nullptr, checkpoint_)) checkpoint_file_ = *written;
  directory.keep_reserve();
  look_at_disk();
  begin_manifest();
  if (auto loaded = load_catalog(); !loaded) return loaded;
  if (writer == store_writer::open) return caf::unit;
  // Before anything is written where the log may have lost its end.
  if (exit == last_exit::crash || contents_->epochs.newest() == 0)
    return contents_->epochs.begin_next(begin(), visible_);
  return caf::unit;
}

void message_store::in_background(file_task task) const {
  worker_ && !needs_room() ? worker_(std::move(task)) : task();
}

void message_store::walk_in_background(file_task task) const {
  worker_&& is_large() ? worker_(std::move(task)) : in_background(std::move(task));
}

void message_store::release(std::shared_ptr<const void> table) const {
  if (worker_ && is_large()) worker_([owned = std::move(table)]() mutable { owned = nullptr; });
}

/// What a producer may not send.
caf::expected<void> message_store::check(const local_send& batch) const {
  if (auto reason = refusal(); reason && (batch.topic.value != metadata_topic || copy_refusal()))
    return unavailable(*reason);
  const draft_limits limits{batch.was_accepted ? INT32_MAX : contents_->config.max_message_size};
  return validate_drafts(batch.drafts.span(), batch.topic.value, batch.count, limits);
}

caf::expected<send_receipt> message_store::append(const local_send& batch, wall_time_ms now) {
  if (auto checked = check(batch); !checked) return checked.error();
  const auto numbered = burst_.number(batch);
  if (!numbered) return numbered.error();
  if (static_cast<std::int64_t>(numbered->size()) + blank_bytes > contents_->log.segment_bytes())
    return make_error(errc::message_illegal,
                      "a batch of " + std::to_string(batch.drafts.size())
                        + " bytes does not fit into a segment of the log; split it");
  const auto drafts = numbered->span();
  if (auto room = writer_.make_room(static_cast<std::int64_t>(drafts.size())); !room)
    return fail_writing(room.error());
  auto queue = contents_->queues.find_or_add(batch.topic.value, batch.queue);
  const auto time = next_store_time(now);
  send_receipt receipt{send_status::send_ok, queue->next, writer_.end(), time};
  const auto mark = repeat_mark_for(batch);
  burst_.begin(queue);
  auto position = writer_.end();
  for (auto rest = writer_.append(drafts); !rest.empty();) {
    const auto size = stamp_record(
      rest, {batch.queue, queue->next, position, time, host_.address, host_.port, mark});
    const auto stamped = check_record(rest);
    if (!planted(bug::trust_torn_tail)) write_checksum(rest, stamped.record);
    const auto entered = burst_.add(stamped.record);
    if (entered.is_refused() && !batch.was_accepted) { // else it has waited already
      auto why = entered.refusal();
      burst_.drop_last();
      writer_.drop_last(drafts.size());
      return why;
    }
    if (batch.lists_messages)
      receipt.messages.emplace_back(first_copy_of(stamped.record)).first_id.clear();
    position = position + size;
    rest = rest.subspan(static_cast<std::size_t>(size));
  }
  if (batch.count > 1) contents_->batches.add(receipt.first_position, position);
  if (writer_.is_full())
    if (auto written = writer_.write_out(); !written) return fail_writing(written.error());
  return receipt;
}

/// The checkpoint names a time up to which everything is safe. When times go back, that would come
/// to mean messages that are not.
wall_time_ms message_store::next_store_time(wall_time_ms now) {
  if (clock_.goes_back(now) && !forget_checkpoint()) return clock_.newest();
  return clock_.next(now);
}

bool message_store::forget_checkpoint() {
  auto written = write_checkpoint(contents_->directory, checkpoint_file_, {});
  if (!written || !(*written)->sync()) return false;
  checkpoint_file_ = *written;
  checkpoint_ = {};
  checkpoint_due_ = true;
  ++checkpoint_series_;
  return true;
}

caf::expected<void> message_store::commit() {
  if (auto written = writer_.write_out(); !written) return fail_writing(written.error());
  return caf::unit;
}

caf::expected<void> message_store::sync() {
  for (const auto& file : contents_->log.files_between(synced_, writer_.written()))
    if (auto synced = file->sync(); !synced) return fail_writing(synced.error());
  assert(synced_ <= writer_.written());
  synced_ = writer_.written();
  return caf::unit;
}

std::vector<advanced_queue> message_store::publish(wall_time_ms now) {
  assert(visible_ <= writer_.end() && writer_.written() == writer_.end());
  visible_ = writer_.end();
  contents_->newest_time.store(clock_.newest(), std::memory_order_relaxed);
  auto advanced = std::exchange(published_early_, {});
  const auto shown = holds_back_ ? burst_dispatch::view::hidden : burst_dispatch::view::shown;
  if (auto entered = burst_.enter(now, shown, advanced); !entered) repair_.fail(entered.error());
  contents_->copy_end.store(visible_.value, std::memory_order_release);
  show_published(advanced);
  if (worker_ && contents_->log.ask_for_next(visible_))
    worker_([contents = contents_] { contents->log.make_next(); });
  progress().check_invariants();
  return advanced;
}

caf::error message_store::fail_writing(const caf::error& why) {
  repair_.fail(why);
  undo_burst();
  return unavailable(sentence(why));
}

/// Takes the burst back: offsets, and bytes that may have got into the files. A refused message
/// must not come back with a recovery.
void message_store::undo_burst() {
  burst_.drop_all();
  writer_.start_at(visible_);
  synced_ = std::min(synced_, visible_);
  repair_.cut_log(visible_);
  assert(!has_burst());
  progress().check_invariants();
}

bool message_store::probe() {
  assert(!has_burst());
  if (repair_.is_due()) repair_.run(synced_, visible_);
  // Another program may have made room. Until it is noticed, this replica is no use to a quorum.
  if (repair_.is_disk_full() && contents_->directory.keeps_messages()
      && contents_->directory.used_percent() <= contents_->config.disk_space_warning_level_ratio) {
    contents_->directory.keep_reserve();
    repair_.set_disk_full(false);
  }
  look_at_disk(); // the room may come from the reserve, which is not for messages
  return !refusal();
}

flush_job message_store::start_sync() {
  assert(!repair_.is_broken());
  flush_job job;
  job.is_log_only = true;
  job.log_end = visible_;
  job.log_files = contents_->log.flusher_files_between(synced_, visible_);
  if (!job.log_files.empty() && !refusal())
    job.ahead = contents_->log.take_range_ahead(visible_, unsynced_bytes());
  return job;
}

flush_job message_store::start_flush(bool thorough) {
  assert(!repair_.is_broken());
  flush_job job;
  if (thorough || is_queue_search_due(contents_->queues, synced_, visible_))
    job.contents = contents_;
  job.log_end = visible_;
  job.log_files = contents_->log.flusher_files_between(synced_, visible_);
  job.checkpoint = checkpoint_;
  job.checkpoint.log_time = clock_.newest();
  job.checkpoint_series = checkpoint_series_;
  if (!thorough) return job;
  if (auto entered = contents_->index.catch_up(); !entered) {
    repair_.fail(entered.error());
    return job;
  }
  job.thorough = true;
  job.outcome->derived = repair_.take_written_again();
  job.checkpoint.queue_time = job.checkpoint.index_time = clock_.newest();
  add_manifest(job);
  return job;
}

void message_store::finish_flush(const flush_job& job, const caf::error& problem) {
  auto& [unwritten, derived] = *job.outcome;
  is_manifest_due_ |= (problem || unwritten) && job.manifest;
  if (problem) return repair_.fail_to_sync(problem, derived);
  if (unwritten) repair_.fail(unwritten);
  const bool is_thorough = job.thorough && !unwritten; // nothing vouches for what is in memory only
  if (job.manifest && !is_manifest_due_)
    release(std::make_shared<store_manifest>(std::exchange(manifest_, job.manifest->contents)));
  synced_ = std::max(synced_, std::min(job.log_end, visible_));
  progress().check_invariants();
  if (is_thorough) {
    checkpoint_end_ = job.log_end;
    retention_waits_ = false; // until it finds something to wait for again
  }
  contents_->log.release_flusher_files(synced_);
  // The log may end before a blank that was synced, while the next segment is missing.
  if (const auto end = std::min(synced_, messages_end());
      end > checkpoint_.synced_end && end.value % contents_->log.segment_bytes() != 0) {
    checkpoint_.synced_end = end;
    if (job.is_log_only && checkpoint_file_) // or the next sync does
      static_cast<void>(write_synced_end(*checkpoint_file_, checkpoint_));
  }
  if (job.is_log_only) return;
  if (job.checkpoint_series != checkpoint_series_) return; // its times mean something else now
  checkpoint_.log_time = job.checkpoint.log_time;
  if (is_thorough) {
    checkpoint_.queue_time = job.checkpoint.queue_time;
    checkpoint_.index_time = job.checkpoint.index_time;
    checkpoint_due_ = false;
  }
  auto written = write_checkpoint(contents_->directory, checkpoint_file_, checkpoint_);
  if (written)
    checkpoint_file_ = *written; // an older checkpoint only makes the next recovery longer
}

/// While forced cleaning runs in slices, sends may use half of the space that is left.
bool message_store::is_over_disk_limit() const {
  const auto limit = contents_->config.disk_space_warning_level_ratio;
  return disk_used_percent() > (cleaning_.is_forced && is_large() ? (limit + 100) / 2 : limit);
}

void message_store::look_at_disk() {
  if ((contents_->directory.keeps_messages() || (cleaning_.is_forced && is_large()))
      && is_over_disk_limit())
    repair_.set_disk_full(true);
}

bool message_store::is_disk_filling() {
  if (visible_ - looked_at_disk_ < bytes_between_looks) return false;
  looked_at_disk_ = visible_;
  // Sends end here, not where the disk does: queues and index still need room for what is stored.
  look_at_disk();
  const auto& directory = contents_->directory;
  const auto& config = contents_->config;
  return !contents_->has_tier()
         && (config.clean_file_forcibly_enable || !directory.keeps_messages())
         && directory.used_percent() > config.disk_space_clean_forcibly_ratio;
}

bool message_store::has_deferred_messages() const {
  return std::ranges::any_of(
    std::array<std::string_view, 3>{schedule_topic, timer_topic, half_topic},
    [this](auto one) { return contents_->queues.has(one); });
}

/// Some may wait in other topics.
bool message_store::may_have_messages(const topic_name& topic) const {
  return contents_->queues.has(topic.value) || has_deferred_messages();
}

bool message_store::knows(const topic_deletion& deletion) const {
  return contents_->deletions.covers(deletion.topic.value, deletion.log_end + -1);
}

caf::expected<void> message_store::add_deletion(const topic_deletion& deletion) {
  assert(!has_burst());
  if (auto added = contents_->deletions.add(deletion.topic.value, deletion.log_end); !added)
    return added;
  contents_->sealed.retained.set_deletions(contents_->deletions.all());
  is_manifest_due_ = true;
  return caf::unit;
}

caf::expected<void> message_store::remove_topic(const topic_name& topic) {
  assert(!has_burst());
  if (!may_have_messages(topic)) return caf::unit;
  // A position behind what the disk has could come to mean other messages. A broken store cannot
  // sync; its next start confines the position.
  if (!repair_.is_broken())
    if (auto synced = sync(); !synced) return synced;
  if (auto added = add_deletion({topic, visible_}); !added) return added;
  return contents_->queues.remove_topic(topic.value, visible_, begin());
}

std::shared_ptr<store_scan> message_store::begin_scan(bool resumes) {
  return std::make_shared<store_scan>(contents_, resumes);
}

/// What cannot be written stays in memory for the next call.
void message_store::save_repairs() {
  assert(!has_burst());
  auto& integrity = *contents_->integrity;
  for (const auto& gap : integrity.retained_damage.all())
    if (contents_->sealed.retained.snapshot()->at(gap.begin).empty())
      integrity.retained_damage.remove(gap);
  if (!integrity.has_corrected_units.exchange(false)) return;
  is_manifest_due_ = true;
  for (const auto& queue : contents_->queues.all())
    if (!queue->units.save_corrections()) integrity.has_corrected_units = true;
}

caf::expected<void> message_store::close() {
  assert(!has_burst());
  worker_ = nullptr;
  static_cast<void>(contents_->log.drop_next()); // or the next start does
  if (repair_.is_broken()) probe();              // a last time
  save_repairs();
  if (auto saved = contents_->damage.save(); !saved) repair_.fail(saved.error());
  if (!repair_.is_broken()) {
    auto job = start_flush(true);
    auto synced = cafmq::sync(job);
    finish_flush(job, synced ? caf::error{} : synced.error());
  }
  // The abort file stays after an error: the next start checks everything.
  if (repair_.is_broken()) return make_error(errc::io_error, refusal().value_or(""));
  if (checkpoint_file_)
    if (auto synced = checkpoint_file_->sync(); !synced) return synced;
  return contents_->directory.remove(abort_path);
}

} // namespace cafmq

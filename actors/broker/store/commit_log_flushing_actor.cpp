#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/log/flusher_actor.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

// How the commit log gets to the disk.

namespace cafmq::writing {

namespace {

/// RocketMQ counts dirty data in pages.
constexpr std::int64_t page_bytes = 4096;
/// Under heavy load a flush does not wait for its interval. While the file system allocates blocks
/// for a flush, appends to that file wait, and the wait grows with the size of the flush.
constexpr std::int64_t unsynced_bytes_max = std::int64_t{8} * 1024 * 1024;

flush_job log_part_of(const flush_job& job) {
  flush_job part;
  part.log_files = job.log_files;
  part.log_end = job.log_end;
  part.checkpoint = job.checkpoint;
  part.checkpoint_series = job.checkpoint_series;
  return part;
}

} // namespace

void commit_log_state::flush_tick() {
  close_burst(); // under load one is always open, and nothing of this can be done within it
  // A probe writes behind the end and syncs what the flusher syncs.
  if (store().refusal() && !is_flushing()) store().probe();
  tell_change();
  tell_damage();
  report_repairs();
  start_scan_if_due();
  watch_clock();
  bool thorough = now() >= thorough_due || store().wants_thorough_flush();
  bool enough = store().unsynced_bytes() >= config.flush_commit_log_least_pages * page_bytes;
  if (thorough || enough || now() >= log_flush_due) flush(thorough);
  run_sealing_if_synced();
  advance_tier();
}

void commit_log_state::flush_if_large() {
  if (!log_changes.empty()) return;
  // While a checkpoint waits for the flusher, its listing keeps up with the writes.
  const bool is_listed = listing == listing_phase::complete;
  if (is_listed) store().continue_listing(entries_per_step);
  const bool thorough =
    is_listed || (!checkpoint && store().bytes_since_checkpoint() > checkpoint_bytes_max);
  if (thorough || store().unsynced_bytes() > unsynced_bytes_max) flush(thorough);
}

void commit_log_state::list_queues() {
  listing =
    store().continue_listing(entries_per_step) ? listing_phase::running : listing_phase::complete;
  if (listing == listing_phase::complete) return;
  self->send(self, posted_task{[this] {
               if (ending) return;
               close_burst();
               list_queues();
               if (listing == listing_phase::complete && log_changes.empty()) flush(true);
             }});
}

/// A checkpoint of thousands of queues takes many seconds, and no sync of the log may wait for it.
/// So the flusher does only the log's part of a thorough flush, and the checkpointer does the rest.
void commit_log_state::flush(bool thorough) {
  if (under_way || ending || store().has_burst() || store().is_broken()) return;
  if (thorough && !checkpoint && listing == listing_phase::none) list_queues();
  thorough = listing == listing_phase::complete;
  if (thorough) listing = listing_phase::none;
  log_flush_due = now() + config.flush_commit_log_thorough_interval;
  if (thorough) thorough_due = now() + config.flush_consume_queue_thorough_interval;
  auto job = std::make_shared<const flush_job>(store().start_flush(thorough));
  if (job->log_files.empty() && !thorough) return;
  if (parts.home != nullptr && !checkpoint) parts.home->flush_begins();
  under_way = job;
  const auto part =
    job->thorough || checkpoint ? std::make_shared<const flush_job>(log_part_of(*job)) : job;
  make_request(self, flusher, caf::infinite, sync_files{part})
    .then([=, this](const files_synced&) { finish(job, caf::error{}); },
          [=, this](const caf::error& why) { finish(job, why); });
}

void commit_log_state::finish(std::shared_ptr<const flush_job> job, const caf::error& problem) {
  if (under_way != job) return; // its flusher died, and that was told before
  under_way = nullptr;
  if (problem || !job->thorough) return take_flushed(*job, problem);
  start_checkpoint(*job);
  take_flushed(log_part_of(*job), {});
}

void commit_log_state::start_checkpoint(const flush_job& thorough) {
  const auto job = std::make_shared<flush_job>(thorough);
  job->log_files.clear(); // of two threads that sync one descriptor, only one sees its error
  checkpoint = job;
  if (!checkpointer) self->monitor(checkpointer = spawn_checkpointer(self->system(), where));
  make_request(self, checkpointer, caf::infinite, sync_files{job})
    .then([=, this](const files_synced&) { finish_checkpoint(job, caf::error{}); },
          [=, this](const caf::error& why) { finish_checkpoint(job, why); });
}

void commit_log_state::finish_checkpoint(const std::shared_ptr<const flush_job>& job,
                                         const caf::error& problem) {
  if (checkpoint == job) take_flushed(*std::exchange(checkpoint, nullptr), problem);
}

void commit_log_state::take_flushed(const flush_job& job, const caf::error& problem) {
  if (parts.home != nullptr && !is_flushing()) parts.home->flush_ends();
  if (problem) log::error("flush-failed", sentence(problem));
  const bool waited = store().retention_waits();
  store().finish_flush(job, problem);
  if (waited && !store().retention_waits() && !ending) start_cleaning();
  tell_change();
  if (!problem)
    syncs.settle(store().progress(), [](auto& promise) { promise.deliver(log_synced{}); });
  continue_when_idle(); // before the next flush begins
  answer_syncs(problem);
  run_sealing_if_synced();
  advance_tier();
  if (ending) end_flusher();
}

void commit_log_state::start_flusher() {
  flusher = spawn_flusher(self->system(), where);
  self->monitor(flusher);
}

void commit_log_state::end_flusher() {
  if (is_flushing()) return;
  if (flusher) self->send_exit(flusher, caf::exit_reason::user_shutdown);
  if (checkpointer) self->send_exit(checkpointer, caf::exit_reason::user_shutdown);
}

void commit_log_state::flusher_ended(const caf::error& why) {
  flusher = nullptr;
  if (under_way)
    finish(under_way, make_error(errc::io_error, "the flusher has died: " + sentence(why)));
  if (!ending) start_flusher();
}

void commit_log_state::checkpointer_ended(const caf::error& why) {
  checkpointer = nullptr;
  if (checkpoint)
    finish_checkpoint(checkpoint,
                      make_error(errc::io_error, "the checkpointer has died: " + sentence(why)));
}

caf::result<log_synced> commit_log_state::sync_now() {
  close_burst();
  if (store().synced_end() >= store().end()) return log_synced{};
  if (store().is_broken())
    return make_error(errc::service_not_available,
                      store().refusal().value_or("the store is failing"));
  auto promise = self->make_response_promise<log_synced>();
  syncs.add(store().end(), log_safety::synced, promise);
  flush(false);
  return promise;
}

void commit_log_state::answer_syncs(const caf::error& problem) {
  if (problem) syncs.refuse([&](auto& promise) { promise.deliver(problem); });
  if (!syncs.empty()) close_burst(); // no flush begins within one
  syncs.settle(store().progress(), [](auto& promise) { promise.deliver(log_synced{}); });
  if (!syncs.empty()) flush(false);
}

} // namespace cafmq::writing

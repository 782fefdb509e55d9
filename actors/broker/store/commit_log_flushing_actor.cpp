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

} // namespace

void commit_log_state::flush_tick() {
  close_burst(); // under load one is always open, and nothing of this can be done within it
  // A probe writes behind the end and syncs what the flusher syncs.
  if (store().refusal() && !under_way) store().probe();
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
  const bool thorough = store().bytes_since_checkpoint() > checkpoint_bytes_max;
  if (thorough || store().unsynced_bytes() > unsynced_bytes_max) flush(thorough);
}

void commit_log_state::flush(bool thorough) {
  if (under_way || ending || store().has_burst() || store().is_broken()) return;
  log_flush_due = now() + config.flush_commit_log_thorough_interval;
  if (thorough) thorough_due = now() + config.flush_consume_queue_thorough_interval;
  auto job = std::make_shared<const flush_job>(store().start_flush(thorough));
  if (job->log_files.empty() && !thorough) return;
  under_way = job;
  if (parts.home != nullptr) parts.home->flush_begins();
  make_request(self, flusher, caf::infinite, sync_files{job})
    .then([=, this](const files_synced&) { finish(job, caf::error{}); },
          [=, this](const caf::error& why) { finish(job, why); });
}

void commit_log_state::finish(std::shared_ptr<const flush_job> job, const caf::error& problem) {
  if (under_way != job) return; // its flusher died, and that was told before
  under_way = nullptr;
  if (parts.home != nullptr) parts.home->flush_ends();
  if (problem) log::error("flush-failed", sentence(problem));
  const bool waited = store().retention_waits();
  store().finish_flush(*job, problem);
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
  if (flusher) self->send_exit(flusher, caf::exit_reason::user_shutdown);
}

void commit_log_state::flusher_ended(const caf::error& why) {
  flusher = nullptr;
  if (under_way)
    finish(under_way, make_error(errc::io_error, "the flusher has died: " + sentence(why)));
  if (!ending) start_flusher();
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

#include "actors/broker/store/writer/log_syncer_actor.hpp"

#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/log/flusher_actor.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::writing {

namespace {

/// So many bytes of log, and the rest of the segment before them, are checked again after a crash
/// at most, whatever the flush intervals say.
constexpr std::int64_t checkpoint_bytes_max = std::int64_t{1024} * 1024 * 1024;

/// RocketMQ counts dirty data in pages.
constexpr std::int64_t page_bytes = 4096;
/// Under heavy load a flush does not wait for its interval. While the file system allocates blocks
/// for a flush, appends to that file wait, and the wait grows with the size of the flush.
constexpr std::int64_t unsynced_bytes_max = std::int64_t{8} * 1024 * 1024;

flush_job log_part_of(const flush_job& job) {
  flush_job part;
  part.log_files = job.log_files;
  part.log_end = job.log_end;
  part.ahead = job.ahead;
  part.checkpoint = job.checkpoint;
  part.checkpoint_series = job.checkpoint_series;
  return part;
}

} // namespace

void log_syncer::start() {
  start_flusher();
  thorough_due_ = now() + log_.config.flush_consume_queue_thorough_interval;
  log_flush_due_ = now();
  // What a crash has left waits no second time: the first flush syncs it.
  if (store().unsynced_bytes() == 0)
    log_flush_due_ += log_.config.flush_commit_log_thorough_interval;
}

void log_syncer::tick() {
  // A probe writes behind the end and syncs what the flusher syncs.
  if (store().refusal() && !is_flushing()) {
    store().probe();
    log_.acknowledger.advance();
    settle_waiters();
    if (store().is_broken()) {
      log_.acknowledger.refuse_unsynced(*store().refusal());
      const auto why = make_error(errc::service_not_available, *store().refusal());
      waiters_.refuse([&](auto& then) { then(why); });
    }
  }
  const bool thorough = now() >= thorough_due_ || store().wants_thorough_flush();
  const bool is_enough =
    store().unsynced_bytes() >= log_.config.flush_commit_log_least_pages * page_bytes;
  if (thorough || is_enough || now() >= log_flush_due_) flush(thorough);
}

/// A change of the role waits for the running sync, so no other one may follow it.
void log_syncer::sync_soon() {
  if (store().unsynced_bytes() > 0 && !log_.role.has_changes()) flush(false);
}

void log_syncer::flush_log_next() {
  log_flush_due_ = now();
  flush(false);
}

void log_syncer::flush_if_large() {
  if (log_.role.has_changes()) return;
  // While a checkpoint waits for the flusher, its listing keeps up with the writes.
  const bool is_listed = listing_ == listing_phase::complete;
  if (is_listed) store().continue_listing(entries_per_step);
  const bool thorough =
    is_listed || (!checkpoint_ && store().bytes_since_checkpoint() > checkpoint_bytes_max);
  if (thorough || store().unsynced_bytes() > unsynced_bytes_max) flush(thorough);
}

void log_syncer::list_queues() {
  listing_ =
    store().continue_listing(entries_per_step) ? listing_phase::running : listing_phase::complete;
  if (listing_ == listing_phase::complete) return;
  log_.self->send(log_.self, posted_task{[this] {
                    if (log_.ending) return;
                    log_.appender.close_burst();
                    list_queues();
                    if (listing_ == listing_phase::complete && !log_.role.has_changes())
                      flush(true);
                  }});
}

/// While sends wait for each sync, the queues are written only as often as under heavy load.
flush_job log_syncer::next_job(bool thorough) {
  indexed_end_ = std::min(indexed_end_, store().end());
  if (!thorough && log_.acknowledger.needs_sync()
      && (checkpoint_ || store().end() - indexed_end_ < unsynced_bytes_max))
    return store().start_sync();
  indexed_end_ = store().end();
  return store().start_flush(thorough);
}

/// A checkpoint of thousands of queues takes many seconds, and no sync of the log may wait for it.
/// So the flusher does only the log's part of a thorough flush, and the checkpointer does the rest.
void log_syncer::flush(bool thorough) {
  is_thorough_postponed_ |= thorough && under_way_ && !under_way_->thorough && !checkpoint_;
  if (under_way_ || log_.ending || store().has_burst() || store().is_broken()) return;
  thorough |= std::exchange(is_thorough_postponed_, false);
  if (thorough && !checkpoint_ && listing_ == listing_phase::none) list_queues();
  thorough = listing_ == listing_phase::complete && !checkpoint_;
  if (thorough) listing_ = listing_phase::none;
  log_flush_due_ = now() + log_.config.flush_commit_log_thorough_interval;
  if (thorough) thorough_due_ = now() + log_.config.flush_consume_queue_thorough_interval;
  auto job = std::make_shared<const flush_job>(next_job(thorough));
  if (job->log_files.empty() && !thorough) return;
  if (log_.parts.home != nullptr && !checkpoint_) log_.parts.home->flush_begins();
  under_way_ = job;
  needs_checkpointer_ = job->thorough || (job->contents && log_.acknowledger.needs_sync());
  const bool is_whole = !job->contents || (!needs_checkpointer_ && !checkpoint_);
  make_request(log_.self, flusher_, caf::infinite,
               sync_files{is_whole ? job : std::make_shared<const flush_job>(log_part_of(*job))})
    .then([=, this](const files_synced&) { finish(job, caf::error{}); },
          [=, this](const caf::error& why) { finish(job, why); });
}

void log_syncer::finish(const std::shared_ptr<const flush_job>& job, const caf::error& problem) {
  if (under_way_ != job) return; // its flusher died, and that was told before
  const auto done = std::exchange(under_way_, nullptr); // `job` may be that member
  if (problem || !needs_checkpointer_) return take_flushed(*done, problem);
  start_checkpoint(*done);
  take_flushed(log_part_of(*done), {});
}

void log_syncer::start_checkpoint(const flush_job& whole) {
  const auto job = std::make_shared<flush_job>(whole);
  job->log_files.clear(); // of two threads that sync one descriptor, only one sees its error
  checkpoint_ = job;
  if (!checkpointer_)
    log_.self->monitor(checkpointer_ = spawn_checkpointer(log_.self->system(), log_.where));
  make_request(log_.self, checkpointer_, caf::infinite, sync_files{job})
    .then([=, this](const files_synced&) { finish_checkpoint(job, caf::error{}); },
          [=, this](const caf::error& why) { finish_checkpoint(job, why); });
}

void log_syncer::finish_checkpoint(const std::shared_ptr<const flush_job>& job,
                                   const caf::error& problem) {
  if (checkpoint_ == job) take_flushed(*std::exchange(checkpoint_, nullptr), problem);
}

void log_syncer::take_flushed(const flush_job& job, const caf::error& problem) {
  if (log_.parts.home != nullptr && !is_flushing()) log_.parts.home->flush_ends();
  if (problem) log::error("flush-failed", sentence(problem));
  const bool waited = store().retention_waits();
  store().finish_flush(job, problem);
  if (problem) {
    log_.acknowledger.refuse_unsynced(sentence(problem));
    waiters_.refuse([&](auto& then) { then(problem); });
  }
  settle_waiters();
  // So that the next sync takes the open burst, too. One that gathers sends needs no sync yet.
  const bool is_next_due = store().unsynced_bytes() > 0 || !log_.appender.is_gathering();
  if ((log_.acknowledger.needs_sync() && is_next_due) || !waiters_.empty())
    log_.appender.close_burst();
  log_.acknowledger.advance();
  if (waited && !store().retention_waits() && !log_.ending) log_.retention.start_cleaning();
  log_.reporter.tell_change();
  log_.continue_when_idle(); // before the next flush begins
  if (!waiters_.empty() || (is_thorough_postponed_ && !log_.role.has_changes())) flush(false);
  log_.retention.run_sealing_if_synced();
  if (!job.is_log_only || log_.parts.tier) log_.tier.advance_tier();
  if (log_.ending) end_flushers();
}

void log_syncer::settle_waiters() {
  const bool is_all_synced = store().unsynced_bytes() == 0;
  waiters_.settle(is_all_synced ? log_position{INT64_MAX} : store().synced_end(),
                  [](auto& then) { then(caf::error{}); });
}

caf::result<log_synced> log_syncer::sync(const sync_log& request) {
  log_.appender.close_burst();
  const auto end = std::min(request.until, store().end());
  if (request.only_if_required && !log_.acknowledger.needs_sync()) return log_synced{store().end()};
  if (store().synced_end() >= end) return log_synced{store().synced_end()};
  if (store().is_broken())
    return make_error(errc::service_not_available,
                      store().refusal().value_or("the store is failing"));
  auto promise = log_.self->make_response_promise<log_synced>();
  waiters_.add(end, [promise, this](const caf::error& why) mutable {
    why ? promise.deliver(why) : promise.deliver(log_synced{store().synced_end()});
  });
  flush(false);
  return promise;
}

void log_syncer::after_running_sync(continuation then) {
  if (under_way_ && under_way_->log_end > store().synced_end())
    waiters_.add(under_way_->log_end, std::move(then));
  else
    then({});
}

void log_syncer::start_flusher() {
  flusher_ = spawn_flusher(log_.self->system(), log_.where);
  log_.self->monitor(flusher_);
}

void log_syncer::end_flushers() {
  if (is_flushing()) return;
  if (flusher_) log_.self->send_exit(flusher_, caf::exit_reason::user_shutdown);
  if (checkpointer_) log_.self->send_exit(checkpointer_, caf::exit_reason::user_shutdown);
}

void log_syncer::child_ended(const caf::down_msg& down) {
  const auto death_of = [&](const std::string& who) {
    return make_error(errc::io_error, "the " + who + " has died: " + sentence(down.reason));
  };
  if (checkpointer_ && down.source == checkpointer_.address()) {
    checkpointer_ = nullptr;
    if (checkpoint_) finish_checkpoint(checkpoint_, death_of("checkpointer"));
    return;
  }
  flusher_ = nullptr;
  if (!log_.ending) start_flusher();
  if (under_way_) finish(under_way_, death_of("flusher"));
}

} // namespace cafmq::writing

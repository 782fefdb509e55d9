#include "actors/broker/store/commit_log_actor.hpp"

#include <caf/actor_system.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace writing {

message_store& writer_part::store() const { return log_.store(); }

writer_part::time_point writer_part::now() const { return log_.now(); }

void commit_log_state::follow_settings() {
  if (!parts.live.has_news()) return;
  appender.close_burst();
  const auto next = parts.live.take();
  config = next.store;
  store().use_settings(config);
  acknowledger.set_limits(next.slave_timeout, next.replicas_min());
}

void commit_log_state::continue_when_idle() {
  if (retention.has_round()) return;
  role.run_changes();
  if (!role.has_changes()) retention.clean_if_due();
}

namespace {

void start(pointer self, placement where, const store_config& config, commit_log_parts& parts) {
  auto& log = self->state;
  log.self = self;
  log.config = config;
  log.parts = std::move(parts);
  log.where = where;
  log.syncer.start();
  log.acknowledger.start();
  log.store().use_worker(
    [self](file_task task) { self->state.workers.post_file_task(std::move(task)); });
  log.reporter.tell_recovery();
  log.scanner.report_repairs();
  log.scanner.start_scan_if_due();
  log.reporter.load_alerts();
  log.retention.start();
  log.reporter.report();
}

void flush_tick(commit_log_state& log) {
  log.follow_settings();
  log.appender.close_burst(); // under load one is always open, and nothing here can run within it
  log.syncer.tick();
  log.reporter.tell_change();
  log.reporter.tell_damage();
  log.scanner.report_repairs();
  log.scanner.start_scan_if_due();
  log.retention.watch_clock();
  log.retention.run_sealing_if_synced();
  log.size_limits.tick();
  log.repeats.expire();
  log.tier.advance_tier();
  log.reporter.report();
}

store_status current_status(commit_log_state& log) {
  log.follow_settings();
  auto status = log.reporter.status();
  // The alert must not lag behind what doctor says.
  if (const auto& counters = log.parts.counters;
      counters && counters->log.last().store.tier.problem != status.tier.problem)
    log.reporter.report();
  return status;
}

/// The flusher ends first: until then it uses the store's directory, and what it was given to
/// sync may fail.
void stop(commit_log_state& log, caf::error reason) {
  if (log.ending) return;
  log.scanner.save_position();
  log.ending = std::move(reason);
  log.appender.close_burst();
  log.workers.end_all();
  log.syncer.end_flushers();
}

void close(commit_log_state& log) {
  auto& store = log.store();
  log.appender.close_burst();
  if (log.acknowledger.needs_sync() && !store.is_broken() && store.sync())
    log.acknowledger.advance();
  if (auto closed = store.close(); !closed)
    log::error("store-not-closed", sentence(closed.error()));
  log.appender.end_watches();
  log.retention.end();
  log.scanner.end_scan();
  log.role.forget_source();
  // With controllers another member becomes the master, perhaps without these messages.
  log.acknowledger.end(log.acknowledger.rule() == copy_rule::one_copy ? copy_verdict::late
                                                                      : copy_verdict::unknown);
  log.parts.store.reset();
  log.self->quit(std::move(*log.ending));
}

void child_ended(commit_log_state& log, const caf::down_msg& down) {
  if (!log.workers.child_ended(down)) log.syncer.child_ended(down);
  if (log.ending && log.syncer.has_ended() && log.workers.have_ended()) close(log);
}

inbox::behavior_type commit_log_actor(pointer self, placement where, const store_config& config,
                                      const std::shared_ptr<commit_log_parts>& parts) {
  make_safe(self);
  start(self, where, config, *parts);
  auto* log = &self->state;
  self->set_exit_handler([=](caf::exit_msg& message) { stop(*log, std::move(message.reason)); });
  self->set_down_handler([=](caf::down_msg& down) { child_ended(*log, down); });
  self->delayed_send(self, config.flush_interval_commit_log, flush_store{});
  self->delayed_send(self, config.clean_resource_interval, clean_store{});
  return {
    [=](const local_send& batch) { return log->appender.take(batch); },
    [=](const commit_burst&) { log->appender.close_burst(); },
    [=](const copies_advanced& progress) { log->acknowledger.take_progress(progress); },
    [=](const append_copy& next) { return log->deleter.take_piece(next.piece); },
    [=](const sync_log& request) { return log->syncer.sync(request); },
    [=](const local_oneway& oneway) { log->appender.take_unanswered(oneway.batch); },
    [=](const watch_queue& request) { log->appender.watch(request.queue); },
    [=](const get_store_status&) { return current_status(*log); },
    [=](const remove_queues& request) { return log->deleter.remove(request.topic); },
    [=](const lead_log& order) { return log->role.lead(order); },
    [=](const begin_copy& how) { return log->role.follow(how); },
    [](const posted_task& task) { task.run(); },
    [=](const watch_log&) { log->role.take_source(); },
    [=](const get_log_extent&) { return log->store().extent(); },
    [=](get_log_health) { return log->role.health(); },
    [=](const heal_log& request) { return log->role.repair(request); },
    [=](const expire_copies&) { log->acknowledger.expire(); },
    [=](const flush_store& reminder) {
      flush_tick(*log);
      self->delayed_send(self, log->config.flush_interval_commit_log, reminder);
    },
    [=](const clean_store& reminder) {
      log->follow_settings();
      log->retention.retention_tick();
      self->delayed_send(self, log->config.clean_resource_interval, reminder);
    },
    [=](continue_scan) { log->scanner.scan_next(); },
    [=](const append_metadata& records) { return log->appender.append_records(records); },
    [=](const confirm_log& request) { return log->acknowledger.confirm_all(request); },
    [=](const catalog_change& change) { return log->tier.append_catalog(change); },
    [=](continue_cleaning) { log->retention.continue_clean(); },
    [=](const run_retention& request) { return log->retention.clean_now(request); },
    [=](const use_position_source& given) { log->retention.use_source(given.source); },
    [=](const append_retained& more) { return log->role.take_retained(more); },
  };
}

} // namespace

} // namespace writing

void log_home::expect(const caf::mailbox_element& message) {
  const auto& what = message.content();
  if (what.match_elements<files_synced>() && what.get_as<files_synced>(0).is_log_only)
    return expect_sync_result();
  const bool is_quick =
    what.match_elements<sync_log>() || what.match_elements<local_send>()
    || what.match_elements<commit_burst>() || what.match_elements<local_oneway>()
    || what.match_elements<watch_queue>() || what.match_elements<get_store_status>()
    || what.match_elements<append_copy>() || what.match_elements<copies_advanced>()
    || what.match_elements<append_metadata>() || what.match_elements<confirm_log>()
    || what.match_elements<continue_scan>() || what.match_elements<store_scanned>();
  if (!is_quick) expect_file_work();
}

commit_log_handle spawn_commit_log(caf::actor_system& system, placement where,
                                   const store_config& config, commit_log_parts parts) {
  auto* home = parts.home;
  auto shared = std::make_shared<commit_log_parts>(std::move(parts));
  if (home != nullptr)
    return spawn_in(home, system, writing::commit_log_actor, where, config, shared);
  return where == placement::own_thread
           ? system.spawn<caf::detached>(writing::commit_log_actor, where, config, shared)
           : system.spawn(writing::commit_log_actor, where, config, shared);
}

} // namespace cafmq

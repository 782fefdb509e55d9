#include "actors/broker/store/commit_log_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/mailbox_element.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/store_scan.hpp"
#include "actors/broker/store/latest_values.hpp"
#include "actors/broker/store/log_home.hpp"
#include "actors/rules/send_deadline.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

namespace writing {

/// Everything that the mailbox holds becomes one burst: the reminder that ends it is queued
/// behind.
void commit_log_state::open_burst() {
  if (std::exchange(burst_open, true)) return;
  self->send(self, commit_burst{});
}

caf::result<send_receipt> commit_log_state::take(const local_send& batch) {
  follow_settings();
  if (!may_store()) return not_master();
  if (auto late = check_deadline(batch, now(), parts.send_timeout)) return late;
  if (deleter.is_deleting(batch.topic.value))
    return make_error(errc::service_not_available,
                      "topic " + batch.topic.value + " is being deleted");
  const bool wants_sync = ((config.flush_disk == flush_disk_type::sync_flush && batch.wait_store)
                           || (is_only_copy() && batch.topic.value != metadata_topic))
                          && !planted(bug::acknowledge_before_sync);
  if (batch.is_key_copy) {
    close_burst(); // a newer value may be in it
    const auto rest = without_outdated_copies(*store().contents(), batch);
    if (!rest) return rest.error();
    return rest->batch.count > 0 ? take(rest->batch)
                                 : confirm({rest->receipt, 0, store().end()}, batch, wants_sync);
  }
  std::optional<earlier_send> earlier;
  if (batch.repeated) {
    close_burst(); // an earlier attempt may be in it
    earlier = store().find_earlier(batch);
    if (earlier && earlier->stored_bytes == batch.drafts.size())
      return confirm(*earlier, batch, wants_sync);
  }
  if (const auto why = replica_shortage(); why && !batch.was_accepted && !earlier)
    return make_error(errc::service_not_available, "the broker is not accepting messages: " + *why);
  // Its sender keeps the message and tries again, so each attempt would leave a duplicate.
  if (batch.needs_replicas && !earlier && !copies.can_acknowledge()
      && !planted(bug::confirm_unreplicated))
    return make_error(errc::service_not_available,
                      "the broker is not accepting retries, dead letters, recalls or moves: "
                        + replica_shortage().value_or("no slave is in sync; start one"));
  // What a crash has left of a batch is completed, so that nothing of it is stored twice.
  auto receipt =
    store().append(earlier ? rest_of(batch, earlier->stored_bytes) : batch, record_time());
  if (!receipt) {
    if (batch.was_accepted && code_of(receipt.error()) == errc::message_illegal)
      drop({{store_alert::undeliverable, batch.count, sentence(receipt.error())}});
    append_failed(receipt.error());
    return receipt.error();
  }
  if (earlier) *receipt = earlier->receipt;
  if (batch.was_accepted) {
    deliveries_end = store().burst_end();
    repeats.note_delivery(receipt->first_position, now());
  }
  auto promise = self->make_response_promise<send_receipt>();
  sends.add(
    store().burst_end(), wants_sync ? log_safety::synced : log_safety::written,
    {promise, *receipt, store().burst_end(), batch.wait_store, batch.taken, batch.needs_replicas});
  note(batch);
  sync_asked |= wants_sync;
  open_burst();
  return promise;
}

/// Answers a send that an earlier attempt has stored. It stays stored, whatever happens now.
caf::result<send_receipt> commit_log_state::confirm(const earlier_send& earlier,
                                                    const local_send& batch, bool wants_sync) {
  const bool is_synced = !wants_sync || store().synced_end() >= store().end();
  if (is_synced || (!store().is_broken() && store().sync())) {
    auto promise = self->make_response_promise<send_receipt>();
    acknowledge(
      {promise, earlier.receipt, earlier.end, batch.wait_store, batch.taken, batch.needs_replicas});
    return promise;
  }
  tell_change();
  return make_error(errc::outcome_unknown, "the message is stored, but the disk is failing: "
                                             + store().refusal().value_or("it cannot be synced"));
}

void commit_log_state::take_unanswered(const local_send& batch) {
  follow_settings();
  if (!may_store() || deleter.is_deleting(batch.topic.value)) return;
  if (auto receipt = store().append(batch, record_time()); !receipt) {
    append_failed(receipt.error());
    // While the store refuses, one line says so for all.
    if (!refusing) log::warn("oneway-dropped", sentence(receipt.error()));
    return;
  }
  note(batch);
  open_burst();
}

/// What there is to do for a batch once its burst is written.
void commit_log_state::note(const local_send& batch) {
  charges.push_back(batch.charge);
  if (!parts.counters) return;
  if (!meter || metered_topic != batch.topic) {
    metered_topic = batch.topic;
    meter = parts.counters->topics.of(batch.topic);
  }
  if (runs.empty() || runs.back().meter != meter || runs.back().type != batch.type)
    runs.push_back({meter, batch.type});
  runs.back().sizes.count(batch.drafts.span());
}

void commit_log_state::count_stored() {
  const auto stored_at = now();
  for (const auto& [topic, type, sizes] : runs) {
    topic->count_in(type, sizes, stored_at);
    parts.counters->messages_in += sizes.messages();
    parts.counters->bytes_in += sizes.bytes;
  }
}

/// A failed write has undone the whole burst; a message that breaks a limit has done nothing.
void commit_log_state::append_failed(const caf::error& why) {
  if (!store().has_burst()) refuse_waiting(why);
}

void commit_log_state::close_burst() {
  burst_open = false;
  if (!store().has_burst() && sends.empty()) return settle();
  if (auto committed = store().commit(); !committed) return refuse_waiting(committed.error());
  auto status = send_status::send_ok;
  if (sync_asked && !planted(bug::publish_before_append)) {
    // The slaves write and sync meanwhile. Only under this rule is a burst hidden until confirmed.
    const bool is_offered = source && copies.rule() == copy_rule::all_copies;
    if (is_offered) self->send(source, log_grown{store().offer_burst()});
    auto started = now();
    if (auto synced = store().sync(); !synced) {
      if (!is_offered) return refuse_waiting(synced.error());
      store().publish(parts.clock());
      return refuse_waiting(
        make_error(errc::outcome_unknown,
                   "the message is stored, but the disk is failing: " + sentence(synced.error())));
    }
    if (now() - started > config.sync_flush_timeout) status = send_status::flush_disk_timeout;
  }
  // First, since a copy must not be older than its acknowledgement.
  const auto advanced = store().publish(parts.clock());
  count_stored(); // before the responses: a sender may ask for the count at once
  sends.settle(store().progress(), [=, this](waiting_send& send) {
    send.receipt.status = status;
    acknowledge(std::move(send));
  });
  if (copies.size() == 1 && parts.home != nullptr) parts.home->expect_replica();
  tell_advanced(advanced);
  if (copies.rule() == copy_rule::all_copies) tell_advanced(store().confirm(copies.copied()));
  tell_source();
  settle();
  if (store().is_disk_filling()) clean();
  tell_change();
  flush_if_large();
}

void commit_log_state::tell_advanced(const std::vector<advanced_queue>& advanced) {
  for (const auto& one : advanced)
    if (auto watcher = watchers.find(one.queue); watcher != watchers.end())
      self->send(watcher->second, queue_advanced{one.max});
}

void commit_log_state::refuse_waiting(const caf::error& why) {
  if (!sends.empty())
    log::error("sends-refused", sends.size(), " waiting sends are refused: ", sentence(why));
  sends.refuse([&](waiting_send& send) { send.promise.deliver(why); });
  settle();
  tell_change();
}

/// What the start had to leave out.
void commit_log_state::tell_recovery() {
  const auto& recovered = store().recovered();
  if (recovered.cut_bytes > 0)
    log::warn("log-cut-after-crash", "the broker crashed during a write; ", recovered.cut_bytes,
              " bytes after log position ", recovered.end,
              " were an incomplete message and were truncated");
  for (const auto& remark : store().remarks())
    log::warn("store-file-restored", remark);
  if (!recovered.rebuilt_for.empty())
    log::warn(
      "store-file-restored", recovered.rebuilt_for,
      " lacked entries or was corrupt; the consume queues and the index were rebuilt from the log");
  tell_damage();
}

/// A line for each place where the disk has damaged the log, when it is found.
void commit_log_state::tell_damage() {
  auto problems = store().problems_of(store().damage().take_news());
  for (const auto& gap : store().contents()->integrity->retained_damage.take_news())
    problems.push_back(describe_retained_damage(gap));
  for (const auto& problem : problems)
    log::error("log-damaged", problem);
  if (!problems.empty()) damage_round = retention_rounds;
  static_cast<void>(store().damage().save()); // tried again with the next flush
}

/// A line when the store begins to refuse and when it accepts again; each refused send would be a
/// line too many.
void commit_log_state::tell_change() {
  auto reason = store().refusal();
  if (reason.has_value() == refusing) return;
  refusing = reason.has_value();
  report();
  if (refusing)
    log::error("store-refuses", "the store is not accepting messages: ", *reason);
  else
    log::info("store-accepts", "the store is accepting messages again");
}

void commit_log_state::settle() {
  charges.clear();
  runs.clear();
  sync_asked = false;
}

void commit_log_state::follow_settings() {
  if (!parts.live.has_news()) return;
  close_burst();
  const auto next = parts.live.take();
  config = next.store;
  store().use_settings(config);
  parts.replicas_min = next.min_in_sync_replicas;
  copies.set_limits(next.slave_timeout, next.min_in_sync_replicas);
  const bool syncs_each = config.flush_disk == flush_disk_type::sync_flush;
  if (parts.home != nullptr) parts.home->allow_visits(!syncs_each);
  if (syncs_each) flush(false); // the next start counts on it
}

void commit_log_state::watch(const local_queue& queue) {
  auto watcher = caf::actor_cast<message_queue_handle>(self->current_sender());
  if (!watcher) return;
  watchers[queue] = watcher;
  // What was published since the watcher looked last is no news to anybody else.
  self->send(watcher, queue_advanced{store().view()->max(queue)});
}

store_status commit_log_state::status() {
  auto reason = store().refusal();
  if (!reason && !is_copy && !may_store())
    reason = "it has no lease as the master; check the controllers, and the network to them";
  if (!reason) reason = replica_shortage();
  store_status result{!reason,
                      reason.value_or(""),
                      store().begin(),
                      store().end(),
                      store().synced_end(),
                      store().problems_of(store().damage().all()),
                      store().disk_used_percent(),
                      all_alerts(),
                      store().retained_bytes(),
                      store().messages_end(),
                      last_backup};
  add_integrity(result);
  result.tier = store().tier();
  if (!result.tier.problem.empty()) result.problems.push_back(result.tier.problem);
  for (const auto& alert : result.alerts)
    if (!alert.sentence.empty()) result.problems.push_back(alert.sentence);
  return result;
}

void commit_log_state::report() {
  if (!parts.counters) return;
  const auto last = parts.counters->log.last();
  auto oldest = last.store.log_min == store().begin() ? last.oldest_stored : 0;
  if (oldest == 0 && store().end() > store().begin()) oldest = store().view()->oldest_time();
  parts.counters->log.post({status(), oldest, now() + config.flush_interval_commit_log});
}

/// The flusher ends first: until then it uses the store's directory, and what it was given to
/// sync may fail.
void commit_log_state::stop(caf::error reason) {
  if (ending) return;
  if (scan && scan->has_saved_position() && !store().refusal())
    post_file_task(scan->position_saver());
  ending = std::move(reason);
  close_burst();
  if (sealer) self->send_exit(sealer, caf::exit_reason::user_shutdown);
  if (file_worker) self->send_exit(file_worker, caf::exit_reason::user_shutdown);
  end_flusher();
}

void commit_log_state::close() {
  close_burst();
  if (auto closed = store().close(); !closed)
    log::error("store-not-closed", sentence(closed.error()));
  watchers.clear();
  sealing.reset();
  scan.reset();
  source = nullptr;
  position_source = nullptr;
  // With controllers another member becomes the master, perhaps without these messages.
  const auto verdict =
    copies.rule() == copy_rule::one_copy ? copy_verdict::late : copy_verdict::unknown;
  copies.end([=, this](waiting_send& send) { answer(send, verdict); });
  parts.store.reset();
  self->quit(std::move(*ending));
}

namespace {

void start(pointer self, placement where, const store_config& config, commit_log_parts& parts) {
  auto& state = self->state;
  state.self = self;
  state.config = config;
  state.parts = std::move(parts);
  state.where = where;
  if (state.parts.home != nullptr && config.flush_disk == flush_disk_type::sync_flush)
    state.parts.home->allow_visits(false);
  state.slow_sends = slow_requests{state.parts.slow_request};
  state.copies =
    copy_waiters<commit_log_state::waiting_send>{state.parts.copy_limit, state.parts.replicas_min};
  state.start_flusher();
  state.store().use_worker([self](file_task task) { self->state.post_file_task(std::move(task)); });
  state.tell_recovery();
  state.report_repairs();
  state.start_scan_if_due();
  state.load_alerts();
  state.watch_clock();
  state.report();
  state.thorough_due = self->clock().now() + config.flush_consume_queue_thorough_interval;
  state.log_flush_due = self->clock().now();
  // What a crash has left waits no second time: the first flush syncs it.
  if (state.store().unsynced_bytes() == 0)
    state.log_flush_due += config.flush_commit_log_thorough_interval;
}

inbox::behavior_type commit_log_actor(pointer self, placement where, const store_config& config,
                                      const std::shared_ptr<commit_log_parts>& parts) {
  make_safe(self);
  start(self, where, config, *parts);
  self->set_exit_handler(
    [self](caf::exit_msg& message) { self->state.stop(std::move(message.reason)); });
  self->set_down_handler([self](caf::down_msg& down) { self->state.child_ended(down); });
  self->delayed_send(self, config.flush_interval_commit_log, flush_store{});
  self->state.last_retention_tick = self->state.now();
  self->delayed_send(self, config.clean_resource_interval, clean_store{});
  return {
    [=](const local_send& batch) { return self->state.take(batch); },
    [=](const local_oneway& oneway) { self->state.take_unanswered(oneway.batch); },
    [=](const watch_queue& request) { self->state.watch(request.queue); },
    [=](const get_store_status&) {
      self->state.follow_settings();
      auto status = self->state.status();
      // The alert must not lag behind what doctor says.
      if (const auto& counters = self->state.parts.counters;
          counters && counters->log.last().store.tier.problem != status.tier.problem)
        self->state.report();
      return status;
    },
    [=](const remove_queues& request) { return self->state.deleter.remove(request.topic); },
    [=](const sync_log&) { return self->state.sync_now(); },
    [=](const lead_log& order) { return self->state.lead(order); },
    [=](const begin_copy& how) { return self->state.follow(how); },
    [=](const append_copy& next) { return self->state.deleter.take_piece(next.piece); },
    [](const posted_task& task) { task.run(); },
    [=](const copies_advanced& news) { self->state.advance_copies(news); },
    [=](const watch_log&) { self->state.let_copy(); },
    [=](const get_log_extent&) { return self->state.store().extent(); },
    [=](get_log_health) { return self->state.health(); },
    [=](const heal_log& gift) { return self->state.heal(gift); },
    [=](const expire_copies&) {
      self->state.expiry_due = false;
      self->state.settle_copies();
    },
    [=](const commit_burst&) { self->state.close_burst(); },
    [=](const flush_store& reminder) {
      self->state.follow_settings();
      self->state.flush_tick();
      self->state.report();
      self->delayed_send(self, self->state.config.flush_interval_commit_log, reminder);
    },
    [=](const clean_store& reminder) {
      self->state.follow_settings();
      self->state.retention_tick();
      self->delayed_send(self, self->state.config.clean_resource_interval, reminder);
    },
    [=](continue_scan) { self->state.scan_next(); },
    [=](const append_metadata& records) { return self->state.append_records(records); },
    [=](const confirm_log& request) { return self->state.confirm_all(request); },
    [=](const catalog_change& change) { return self->state.append_catalog(change); },
    [=](continue_cleaning) {
      if (!self->state.was_suspended() || !self->state.clean_waiters.empty()) self->state.clean();
    },
    [=](const run_retention& request) { return self->state.clean_now(request); },
    [=](const use_position_source& given) {
      self->state.position_source = given.source;
      self->state.fetch_positions(false);
    },
    [=](const append_retained& more) { return self->state.take_retained(more); },
  };
}

} // namespace

} // namespace writing

void log_home::expect(const caf::mailbox_element& message) {
  const auto& what = message.content();
  const bool is_quick =
    what.match_elements<local_send>() || what.match_elements<commit_burst>()
    || what.match_elements<local_oneway>() || what.match_elements<watch_queue>()
    || what.match_elements<get_store_status>() || what.match_elements<append_copy>()
    || what.match_elements<copies_advanced>() || what.match_elements<append_metadata>()
    || what.match_elements<confirm_log>() || what.match_elements<continue_scan>()
    || what.match_elements<store_scanned>();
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

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/sealed/retention_policy.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/duration_text.hpp"

// What the commit log deletes, and what it reports about messages that wait too long.

namespace cafmq::writing {

namespace {

/// The search for stalls reads records, so it runs once in this many rounds of retention.
constexpr std::int64_t rounds_per_search = 6;
/// Other replicas get this long to repair damaged records before these can expire.
constexpr std::chrono::seconds repair_patience{60};
/// Sends that have arrived go before the next slice.
constexpr std::size_t queues_per_slice = 100;

void tell_cleaned(const message_store::cleaned_log& cleaned, log_position begin, bool has_tier) {
  if (cleaned.carried > 0)
    log::info("messages-retained", cleaned.carried,
              " pending messages were copied out of expiring segments");
  if (cleaned.segments > 0 && has_tier)
    log::info("messages-expired", cleaned.segments,
              " files of the log are in tiered storage, and are deleted from the disk; the log "
              "begins at position ",
              log::as{"position", begin.value});
  else if (cleaned.unexpired > 0)
    log::warn("messages-deleted-early", "the disk is nearly full: the oldest ", cleaned.segments,
              " files of the log are deleted, ", cleaned.unexpired,
              " of them before they expired (cleanFileForciblyEnable); the log begins at position ",
              log::as{"position", begin.value});
  else if (cleaned.short_lived > 0)
    log::info("messages-expired", cleaned.segments,
              " files of the log are deleted, because most of their messages are older than the "
              "retention of their topics; the log begins at position ",
              log::as{"position", begin.value});
  else if (cleaned.segments > 0)
    log::info("messages-expired", cleaned.segments,
              " files of the log are older than fileReservedTime and are deleted; the log begins "
              "at position ",
              log::as{"position", begin.value});
}

/// A truncation cannot bring back what retention has deleted, so retention obeys only confirmed
/// topics, settings and progress. A full disk cannot wait for that.
void await_confirmed_log(commit_log_state& state,
                         const std::function<void(const caf::error&)>& then) {
  const bool is_full =
    state.store().refusal()
    || state.store().disk_used_percent() > state.config.disk_space_warning_level_ratio;
  if (state.is_copy || is_full || planted(bug::expire_unconfirmed)) return then({});
  const auto unconfirmed = make_error(
    errc::service_not_available,
    "retention waits until the replicas have confirmed the log; try again when they are in sync");
  if (!state.has_led) return then(state.parts.confirmed_clock ? unconfirmed : caf::error{});
  if (state.copies.rule() != copy_rule::all_copies
      || (!state.copies.lacks_replicas() && state.copies.copied() >= state.store().end()))
    return then({});
  make_request(state.self, commit_log_handle{state.self}, caf::infinite, confirm_log{})
    .then(
      [=](const send_receipt& receipt) {
        then(receipt.status == send_status::send_ok ? caf::error{} : unconfirmed);
      },
      then);
}

/// A former master may have delivered overdue messages without recording that. Their first copies
/// are needed until this one has caught up, which can take longer than `recorded_within`.
bool has_inherited_delays(commit_log_state& state) {
  if (!state.has_led || state.repeats.begin(state.now(), true).value > 0) return false;
  const auto next_timer = state.parts.counters ? state.parts.counters->next_timer.load() : 0;
  const auto stalls = state.store().stalls(state.consumers, state.parts.clock(), next_timer);
  return std::ranges::any_of(stalls, [](const store_alert& one) {
    return one.kind == store_alert::overdue_delays || one.kind == store_alert::overdue_timers;
  });
}

/// The former positions hold the last reference to each group that has changed since.
void replace_positions(commit_log_state& state, const consumer_positions& next) {
  constexpr std::size_t groups_freed_max = 500;
  auto former = std::make_shared<consumer_positions>(std::exchange(state.consumers, next));
  if (former->group_count() > groups_freed_max) state.post_file_task([former] { *former = {}; });
}

void post_start_search(commit_log_state& state) {
  state.self->send(state.self, posted_task{[&state] {
                     if (state.ending) return;
                     state.close_burst();
                     state.store().continue_finding_starts(state.consumers, queues_per_slice);
                     if (state.store().is_finding_starts()) return post_start_search(state);
                     state.continue_when_idle();
                   }});
}

void continue_stall_search(commit_log_state& state) {
  if (!state.backlogs) return;
  auto& store = state.store();
  const auto time = state.parts.clock();
  if (!state.is_copy
      && !state.backlogs->advance(*store.contents(), state.consumers, store.jumps(), time,
                                  queues_per_slice)) {
    if (!state.ending)
      state.self->send(state.self, posted_task{[&state] { continue_stall_search(state); }});
    return;
  }
  const auto next_timer = state.parts.counters ? state.parts.counters->next_timer.load() : 0;
  auto found = store.stalls(state.consumers, time, next_timer);
  if (!state.is_copy)
    found.insert(found.end(), state.backlogs->found().begin(), state.backlogs->found().end());
  state.backlogs.reset();
  for (const auto& begun : state.alerts.set_stalls(std::move(found)))
    log::warn("messages-stalled", begun.sentence);
}

} // namespace

/// A master that may work alone cannot wait for a second clock.
std::optional<wall_time_ms> commit_log_state::confirmed_time() const {
  return parts.confirmed_clock && parts.replicas_min > 1 ? parts.confirmed_clock() : parts.clock();
}

wall_time_ms commit_log_state::retention_time() const {
  return confirmed_time().value_or(unconfirmed_retention_time(parts.clock(), master_expiry.time));
}

/// After a forced move to the standby site, only what is on the disk can be set aside.
void commit_log_state::keep_needed_segments() {
  const auto& counters = parts.counters;
  auto from = repeats.begin(now(), counters && counters->has_inherited_transactions);
  if (const auto copied = counters ? counters->standby_end.load() : -1; parts.tier && copied >= 0)
    from = std::min(from, log_position{copied});
  store().keep_local_from(from);
}

get_consumer_positions commit_log_state::positions_query() {
  if (!has_led) return {};
  keep_needed_segments();
  return {store().next_begin(
    retention_time(), cleans_at_any_hour ? any_delete_hour : parts.local_hour(parts.clock()))};
}

void commit_log_state::request_facts(const std::function<void(const caf::error&)>& then) {
  if (parts.tier) watch_clock();
  const auto epoch = has_led ? store().view()->log_epoch() : -1;
  make_request(self, position_source, caf::infinite, positions_query())
    .then(
      [=, this, time = confirmed_time(), end = store().end()](const retention_facts& facts) {
        const auto positions = std::make_shared<consumer_positions>(consumer_positions::of(facts));
        master_expiry = facts.expiry;
        if (!ending) store().note_lossy_cuts(facts.cuts);
        if (parts.tier && time && facts.is_leading && epoch == store().view()->log_epoch()
            && !was_suspended())
          tier_facts = std::make_shared<tier_policy>(
            tier_policy{*positions, config, store().jumps(), *time, end, facts.log_id});
        await_confirmed_log(*this, [=, this](const caf::error& why) {
          if (!why) replace_positions(*this, *positions);
          then(why);
        });
        if (!parts.tier) return;
        advance_tier();
        if (ending) return;
        self->send(running_sealer(),
                   tier_check{facts.log_id, give_up_in(config), config.clean_resource_interval,
                              has_led && facts.is_leading, now()});
        self->send(running_sealer(), copy_popped{*positions, parts.cold_reader,
                                                 config.disk_space_warning_level_ratio});
      },
      then);
}

void commit_log_state::fetch_positions(bool then_clean) {
  request_facts([=, this](const caf::error& why) {
    if (!then_clean) return;
    awaits_positions = false;
    if (!why && !was_suspended()) clean();
  });
}

/// After the process was suspended, the groups get one round to save their last pops.
bool commit_log_state::was_suspended() const { return skips_retention_round || is_tick_overdue(); }

bool commit_log_state::is_tick_overdue() const {
  return now() - last_retention_tick > config.clean_resource_interval + std::chrono::minutes{1};
}

void commit_log_state::retention_tick() {
  last_backup = store().last_backup();
  skips_retention_round = is_tick_overdue();
  last_retention_tick = now();
  if (skips_retention_round) return;
  is_search_due |= retention_rounds++ % rounds_per_search == 0;
  if (is_copy) search_stalls(); // a copy only lists its set-aside files
  start_cleaning();
}

/// Only with current positions: older ones may lack a group, a pop or a topic's retention.
void commit_log_state::start_cleaning() {
  tell_damage();
  const bool awaits_repair =
    config.clean_resource_interval * (retention_rounds - damage_round) < repair_patience
    && !store().view()->damage().empty();
  if (!position_source)
    clean();
  else if (awaits_repair && !store().refusal())
    fetch_positions(false);
  else if (!std::exchange(awaits_positions, true))
    fetch_positions(true);
}

void commit_log_state::watch_clock() {
  const auto time = confirmed_time();
  if (!time) return;
  if (const auto jump = store().observe_clock(*time, now()))
    log::warn("clock-jumped", "the wall clock jumped forward by ", (jump->to - jump->from) / 1'000,
              " s; retention does not count that time");
}

caf::result<retention_done> commit_log_state::clean_now(const run_retention& request) {
  auto promise = self->make_response_promise<retention_done>();
  cleans_at_any_hour |= request.at_any_hour;
  const auto run = [=, this](const caf::error& why) {
    if (why) return static_cast<void>(decltype(promise){promise}.deliver(why));
    cleans_at_any_hour |= request.at_any_hour; // a round in between may have ended it
    clean_waiters.push_back(promise);
    clean();
  };
  position_source ? request_facts(run) : run({});
  return promise;
}

/// Until its slice, a queue of the new master begins where it began on the slave.
void commit_log_state::find_starts() {
  if (!store().is_finding_starts()) post_start_search(*this);
  store().begin_finding_starts(consumers, retention_time());
}

void commit_log_state::clean() {
  if (position_source && !consumers.is_known()) return; // a topic may keep its messages longer
  follow_settings();
  close_burst(); // under load one is always open
  is_clean_due = sealing || !log_changes.empty() || ending || store().is_finding_starts()
                 || refresh_large_catalog();
  if (is_clean_due) return;
  watch_clock();
  keep_needed_segments();
  const auto time = retention_time();
  const auto hour = cleans_at_any_hour ? any_delete_hour : parts.local_hour(parts.clock());
  if (store().next_begin(time, hour).value > 0 && has_inherited_delays(*this))
    store().keep_local_from({0});
  // D23: only the master knows all pops, so only it decides what expires, while it can log that.
  const bool decides = (has_led && may_store()) || !position_source;
  const auto job = store().begin_clean(time, hour, consumers,
                                       decides ? std::nullopt : std::optional{master_expiry});
  sealing = std::make_unique<sealing_round>(
    sealing_round{job, time, store().end(), std::exchange(clean_waiters, {})});
  if (!job) return move_starts();
  if (!store().is_clean_urgent()) return run_sealing_if_synced();
  store().run_clean();
  finish_clean();
}

/// The last part of a round, in which the sealer has no work.
void commit_log_state::move_starts() {
  close_burst();
  sealing->job = nullptr;
  if (ending || !store().continue_clean(consumers, queues_per_slice)) return finish_clean();
  self->send(self, posted_task{[this] {
               if (sealing && !sealing->job) move_starts();
             }});
}

void commit_log_state::finish_clean() {
  close_burst();
  const auto round = std::exchange(sealing, nullptr);
  const auto time = round->time;
  const auto done = store().finish_clean(consumers);
  if (!done) log::error("clean-failed", sentence(done.error()));
  const auto& cleaned = store().cleaned();
  if (cleaned.segments == 0 && !cleaned.has_more && !store().wants_thorough_flush()
      && clean_waiters.empty())
    cleans_at_any_hour = false;
  tell_cleaned(cleaned, store().begin(), parts.tier != nullptr);
  if (has_led && position_source
      && (cleaned.has_expired || master_expiry.begin < store().begin())) {
    master_expiry = {store().begin(), time};
    self->send(position_source, retention_applied{store().begin(), time});
  }
  if (!is_copy) // the master reports them
    drop(cleaned.dropped);
  is_clean_due |= cleaned.has_more;
  if (std::exchange(is_search_due, false)) search_stalls();
  tell_change();
  for (auto& waiter : round->waiters)
    if (done)
      waiter.deliver(retention_done{});
    else
      waiter.deliver(done.error());
  continue_when_idle();
}

void commit_log_state::continue_when_idle() {
  if (sealing) return;
  if (!log_changes.empty()) close_burst();
  while (!log_changes.empty()) {
    if (under_way || !deleter.is_idle() || (checkpoint && !log_changes.front().keeps_files()))
      return;
    const auto change = std::move(log_changes.front());
    log_changes.pop_front();
    change.run();
  }
  if (std::exchange(is_clean_due, false) && !ending) self->send(self, continue_cleaning{});
}

void commit_log_state::drop(const std::vector<store_alert>& dropped) {
  for (const auto& sum : dropped) {
    log::warn("messages-dropped", sum.messages, " messages are dropped: ", sum.sentence);
    alerts.add_drop(sum, now());
    store().note_drop(sum, parts.clock());
  }
}

void commit_log_state::load_alerts() {
  last_backup = store().last_backup();
  for (const auto& [kind, one] : store().drops()) {
    const std::chrono::milliseconds age{std::max<wall_time_ms>(parts.clock() - one.time, 0)};
    alerts.add_drop({static_cast<store_alert::type>(kind), one.messages, one.sentence},
                    now() - age);
  }
}

std::vector<store_alert> commit_log_state::all_alerts() {
  auto all = alerts.all(now());
  if (last_backup > 0 && config.backup_age_max.count() > 0)
    if (const std::chrono::milliseconds age{parts.clock() - last_backup};
        age > config.backup_age_max)
      all.push_back({store_alert::backup_overdue, 0,
                     "the last backup is " + duration_text(age.count())
                       + " old; run cafmq backup create, or change store.backupAgeMax"});
  if (!parts.counters) return all;
  auto text = parts.counters->layout_problem.last();
  if (text.empty()) text = parts.counters->disagreement.last();
  if (!text.empty()) all.push_back({store_alert::disagreement, 0, std::move(text)});
  return all;
}

void commit_log_state::search_stalls() {
  if (backlogs && !is_copy) return;
  backlogs = std::make_unique<backlog_search>();
  continue_stall_search(*this);
}

} // namespace cafmq::writing

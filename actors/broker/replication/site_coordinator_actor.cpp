#include "actors/broker/replication/site_coordinator_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <optional>
#include <utility>

#include "actors/broker/protocol/site_messages.hpp"
#include "actors/broker/replication/controlled_keeper_actor.hpp"
#include "actors/broker/replication/learner_actor.hpp"
#include "actors/broker/replication/site_directory_actor.hpp"
#include "actors/rules/store_findings.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/controlling.hpp"
#include "messages/copying.hpp"
#include "messages/storing.hpp"

namespace cafmq::site_coordinator {

namespace {

using time_point = caf::actor_clock::time_point;
using on_done = std::function<void(const caf::error&)>;

constexpr std::chrono::milliseconds round_interval{250};
/// While a move is under way.
constexpr std::chrono::milliseconds short_round_interval{50};
constexpr std::chrono::seconds move_time{5};
/// How long a replica that starts waits to hear whether its site is still the active one.
constexpr std::chrono::seconds start_patience{2};
/// How long a former master keeps its role, until its slaves know of the move.
constexpr std::chrono::seconds slaves_patience{3};
/// Official clients poll their routes every 30 s.
constexpr std::chrono::seconds forwarding_time{70};

constexpr const char* wiped_problem =
  "this site's stores are empty, and the other site has a copy; start a replica that has its "
  "store, or move to the other site with cafmq site promote --force";

struct coordinator_state {
  static inline const char* name = "site_coordinator";

  broker_config config;
  site_coordinator_parts parts;
  site_role role; ///< as it is on disk
  std::optional<site_directory> directory;
  duty_keeper_handle active;             ///< the role coordinator with controllers; monitored
  std::unique_ptr<learner_role> learner; ///< never beside `active`
  std::function<void()> after_active;    ///< set while `active` is being ended
  bool is_changing = false;
  bool was_handed_over = false;
  bool was_wiped = false; ///< at the last report
  std::string problem;    ///< the role cannot be saved
  time_point started{};
  time_point moving_until{};
  time_point keeps_role_until{};
  time_point forwards_until{};
};

using inbox = extended_handle<duty_keeper_handle, void(keep_duty), site_replica(move_site)>;
using pointer = inbox::stateful_pointer<coordinator_state>;

bool has_name_of_other_site(const coordinator_state& state) {
  return std::ranges::count(state.directory->view().other, state.config.site_name,
                            &site_replica::site)
         > 0;
}

std::size_t own_replicas(const coordinator_state& state) {
  return static_cast<std::size_t>(std::ranges::count(
    state.directory->view().own, broker_name{state.config.broker_name}, &site_replica::broker));
}

site_replica own_entry(const coordinator_state& state) {
  const auto& parts = state.parts;
  site_replica result{.site = state.config.site_name,
                      .broker = {state.config.broker_name},
                      .member = state.config.broker_id,
                      .address = parts.duty.address,
                      .role = state.role,
                      .is_master = state.role.is_active && parts.duty.counters->is_master,
                      .epoch = parts.view->log_epoch(),
                      .log_end = parts.view->extent().end,
                      .replicas_min = state.config.replicas_min(own_replicas(state))};
  if (state.learner) state.learner->describe(result);
  if (auto failure = state.directory->failure(); !failure.empty())
    result.problem = (state.config.has_other_site() ? "the other site cannot be reached ("
                                                    : "the master cannot be looked up (")
                     + failure + ")";
  if (has_name_of_other_site(state))
    result.problem = "the name servers of broker.otherSiteNamesrvAddr have brokers with this "
                     "site's broker.siteName; correct one of the two";
  if (!state.problem.empty()) result.problem = state.problem;
  return result;
}

/// A name server that lists this site as the other one is a mistake in the configuration.
site_view sites_of(const coordinator_state& state) {
  auto result = state.directory->view();
  std::erase_if(result.other,
                [&](const site_replica& one) { return one.site == state.config.site_name; });
  return result;
}

/// No name server lists a learner as a broker, so no tool asks it.
void add_store_problem(site_replica& to, const std::string& text) {
  to.store_problem += (to.store_problem.empty() ? "" : "; ") + text;
}

void add_store_problems(const store_status& store, site_replica& to) {
  using type = store_finding::type;
  for (const auto& [kind, text] : findings_of(store))
    if (kind == type::damage || kind == type::tier || kind == type::messages_stalled)
      add_store_problem(to, text);
}

/// Whether this replica has no log, and must not begin an empty one.
bool waits_for_copy(const coordinator_state& state, const site_replica& own) {
  if (state.active) return false;
  const auto sites = sites_of(state);
  return is_wiped(own, sites) || (state.config.awaits_other_site && may_be_wiped(own, sites));
}

void explain_waiting(const coordinator_state& state, site_replica& own) {
  if (is_wiped(own, sites_of(state))) {
    own.problem = wiped_problem;
    return;
  }
  own.problem = "this site's stores are empty, and the other site has not reported whether it has "
                "a copy; start or reconnect it, or turn broker.awaitOtherSite off to begin empty";
  own.awaits_other_site = true;
}

void report(pointer self) {
  auto& state = self->state;
  report_site notification{own_entry(state)};
  const bool is_empty = waits_for_copy(state, notification.own);
  if (is_empty) explain_waiting(state, notification.own);
  const bool waits = is_empty && state.directory->has_asked_all();
  if (!std::exchange(state.was_wiped, waits) && waits)
    log::warn("site-empty", notification.own.problem);
  for (auto one : sites_of(state).other) {
    if (one.broker != notification.own.broker) continue;
    if (notification.own.is_master && !one.role.is_active
        && (one.lag_bytes < 0 || !is_running(one)))
      one.lag_bytes = std::max<std::int64_t>(0, notification.own.log_end - one.log_end);
    if (!notification.own.role.is_active && notification.own.lag_bytes < 0 && one.is_master)
      notification.own.lag_bytes =
        std::max<std::int64_t>(0, one.log_end - notification.own.log_end);
    notification.others.push_back(std::move(one));
  }
  if (!state.role.is_active) notification.active_name_server = state.directory->ready_name_server();
  auto learners = state.role.is_active ? notification.others : std::vector{notification.own};
  std::erase_if(learners, [](const site_replica& one) { return one.role.is_active; });
  auto& counters = *state.parts.duty.counters;
  // A former master keeps its segments until it knows which of them the new site lacks.
  if (state.config.has_other_site())
    counters.standby_end = state.role.is_active ? copied_by(learners, state.role.generation).value
                           : state.learner && state.learner->has_followed() ? -1
                                                                            : 0;
  counters.learners.post(std::make_shared<const std::vector<site_replica>>(std::move(learners)));
  if (state.learner) add_store_problems(counters.log.last().store, notification.own);
  if (state.learner && state.config.has_other_site() && state.learner->has_unmerged_users())
    add_store_problem(notification.own,
                      "it has changes of users that the active site lacks; as an "
                      "operator, merge them with cafmq store truncated STORE --resend");
  if (!state.role.is_active)
    for (const auto& broker : state.directory->uncopied_names())
      notification.uncopied.push_back(broker);
  state.directory->poll(notification);
}

// -- roles ----------------------------------------------------------------------------------------

void begin_active(pointer self) {
  auto& state = self->state;
  auto parts = state.parts.duty;
  parts.generation = state.role.generation;
  parts.was_handed_over = std::exchange(state.was_handed_over, false);
  parts.counters->is_learner = false;
  parts.counters->forwarding.turn_off();
  state.forwards_until = {};
  state.active = spawn_controlled_keeper(self->system(), state.config, std::move(parts));
  self->monitor(state.active);
}

void begin_learner(pointer self) {
  auto& state = self->state;
  state.parts.duty.counters->is_learner = true;
  state.learner =
    std::make_unique<learner_role>(self, state.config, state.parts, state.role.generation);
}

/// `then` when the broker serves nobody, and appends nothing.
void end_role(pointer self, const std::function<void()>& then) {
  auto& state = self->state;
  const auto& duty = state.parts.duty;
  if (state.learner)
    return state.learner->stop([=] {
      self->state.learner.reset();
      then();
    });
  duty.lease->revoke();
  if (!state.active) return then();
  state.after_active = [=] {
    const auto& parts = self->state.parts.duty;
    parts.lease->revoke();
    parts.counters->is_in_sync = false;
    self->send(parts.source, require_copies{0, copy_rule::none, {}, false});
    make_request(self, parts.host, caf::infinite, change_duty{})
      .then([=](const duty_changed&) { then(); }, [=](const caf::error&) { then(); });
  };
  self->send_exit(state.active, caf::exit_reason::user_shutdown);
}

void begin_forwarding(pointer self) {
  self->state.forwards_until = self->clock().now() + forwarding_time;
  self->state.parts.duty.counters->forwarding.turn_on({});
}

void save_role(pointer self, const site_role& role, const on_done& then) {
  const auto& state = self->state;
  make_request(self, state.parts.duty.metadata_store, caf::infinite,
               save_site_role{state.config.site_name, role})
    .then(
      [=](const metadata_saved&) {
        auto& saved = self->state;
        if (saved.role.is_active != role.is_active)
          log::warn("site-role-changed", "site ", saved.config.site_name, " is ",
                    role.is_active ? "active" : "the standby", " for ",
                    log::as{"broker", saved.config.broker_name}, " now, in generation ",
                    role.generation);
        saved.role = role;
        saved.problem.clear();
        saved.parts.duty.counters->has_handed_over = role.handover.epoch > 0;
        then({});
      },
      [=](const caf::error& why) {
        self->state.problem = "the role of this site cannot be saved: " + sentence(why);
        then(why);
      });
}

site_role chosen_now(const coordinator_state& state, std::int64_t generation) {
  return with_choice({generation, true},
                     next_choice(own_entry(state), sites_of(state), state.parts.clock()));
}

/// The replica goes on in its role.
void record_choice(pointer self, const site_role& role, const on_done& then) {
  self->state.is_changing = true;
  save_role(self, role, [=](const caf::error& why) {
    self->state.is_changing = false;
    then(why);
  });
}

void end_change(pointer self) {
  self->state.is_changing = false;
  self->state.moving_until = self->clock().now() + move_time;
  report(self);
}

/// If the disk refuses the role, a replica that should be a learner still serves nobody.
void adopt(pointer self, const site_role& role, const on_done& then) {
  self->state.is_changing = true;
  if (self->state.active && !role.is_active) begin_forwarding(self);
  const auto begin = [=](const caf::error& why) {
    role.is_active && !why ? begin_active(self) : begin_learner(self);
    end_change(self);
    then(why);
  };
  end_role(self, [=] {
    if (role.handover.epoch == 0) return save_role(self, role, begin);
    make_request(self, self->state.parts.duty.commit_log, caf::infinite, sync_log{})
      .then([=](const log_synced&) { save_role(self, role, begin); }, begin);
  });
}

/// The other site hears of the handover only when its log and its role are on disk.
void hand_over_site(pointer self, std::int64_t generation, const on_done& then) {
  auto& state = self->state;
  if (!state.active) return then(make_error(errc::is_slave, "this replica is not the master"));
  state.is_changing = true;
  const auto finish = [=](const caf::error& why) {
    if (why) return adopt(self, site_role{self->state.role}, [=](const caf::error&) { then(why); });
    self->state.keeps_role_until = self->clock().now() + slaves_patience;
    begin_forwarding(self);
    end_change(self);
    then({});
  };
  const auto record = [=](const stood_down& done) {
    const auto save = [=](const log_synced&) {
      auto handover = done.handover;
      handover.log_end = self->state.parts.view->extent().end;
      save_role(self, {generation, false, std::move(handover)}, finish);
    };
    make_request(self, self->state.parts.duty.commit_log, caf::infinite, sync_log{})
      .then(save, finish);
  };
  make_request(self, caf::actor_cast<typed_handle<stood_down(stand_down)>>(state.active),
               caf::infinite, stand_down{})
    .then(record, [=](const caf::error& why) {
      self->state.is_changing = false;
      then(why);
    });
}

void take_over(pointer self, const site_role& role) {
  self->state.is_changing = true;
  self->state.learner->fetch_users([=](bool has_users) {
    self->state.is_changing = false;
    self->state.was_handed_over = has_users;
    if (has_users) adopt(self, chosen_now(self->state, role.generation), [](const caf::error&) {});
  });
}

// -- rounds ---------------------------------------------------------------------------------------

void follow_master(pointer self, const site_view& sites) {
  auto& state = self->state;
  const broker_name broker{state.config.broker_name};
  const auto* master = master_in(sites.other, broker, state.role.generation);
  const auto* source = master ? master : handover_in(sites.other, broker, state.role.generation);
  const bool is_listed = std::ranges::count(sites.other, broker, &site_replica::broker) > 0;
  const bool is_own = has_name_of_other_site(state);
  if (source != master) state.moving_until = self->clock().now() + round_interval;
  state.learner->follow(source != nullptr     ? source->address
                        : is_listed || is_own ? std::string{}
                                              : state.directory->registered_master());
  auto& forwarding = state.parts.duty.counters->forwarding;
  if (self->clock().now() < state.forwards_until)
    forwarding.turn_on(master ? master->address : std::string{});
  else
    forwarding.turn_off();
}

void decide(pointer self) {
  auto& state = self->state;
  if (state.is_changing) return;
  const auto now = self->clock().now();
  const auto sites = sites_of(state);
  const auto own = own_entry(state);
  const auto ignore = [](const caf::error&) {};
  const auto* former = handover_in(sites.other, own.broker, own.role.generation);
  const auto step =
    state.config.has_other_site()
      ? next_step(own, sites, former && state.learner && state.learner->follows(former->address))
      : site_step{};
  if (state.directory->awaits_own_listing(own.role, step)) return;
  switch (step.what) {
    case site_step::kind::adopt: return adopt(self, step.role, ignore);
    case site_step::kind::hand_over: return hand_over_site(self, step.role.generation, ignore);
    case site_step::kind::take_over: return take_over(self, step.role);
    case site_step::kind::record: record_choice(self, step.role, ignore); break;
    case site_step::kind::stay:
      // Its disk has refused the active role, as after a failed handover, so it tries again.
      if (state.learner && own.role.is_active && state.learner->master().empty()
          && now >= state.moving_until && !is_overruled(own, sites))
        return adopt(self, own.role, ignore);
      break;
  }
  if (state.learner) return follow_master(self, sites);
  if (!state.active) {
    if ((state.directory->has_asked_all() || now >= state.started + start_patience)
        && !is_overruled(own, sites) && !waits_for_copy(state, own))
      begin_active(self);
  } else if (!own.role.is_active
             && (now >= state.keeps_role_until || still_electable(own, sites.own).empty())) {
    adopt(self, own.role, ignore);
  }
}

void run_round(pointer self) {
  auto& state = self->state;
  if (state.parts.duty.live.has_news()) state.config = state.parts.duty.live.take();
  decide(self);
  report(self);
  const bool is_moving = self->clock().now() < state.moving_until;
  self->delayed_send(self, is_moving ? short_round_interval : round_interval, keep_duty{});
}

caf::result<site_replica> obey(pointer self, const move_site& order) {
  const auto& state = self->state;
  const auto& role = state.role;
  const bool is_repeated = role.generation == order.generation && role.is_active == order.is_active;
  if (is_repeated && !role.is_active) return own_entry(state);
  if (!is_repeated && role.generation >= order.generation)
    return make_error(errc::invalid_parameter, "this replica is in generation "
                                                 + std::to_string(role.generation) + " already");
  if (state.is_changing) return make_error(errc::system_busy, "this replica is changing its role");
  auto promise = self->make_response_promise<site_replica>();
  const auto respond = [=](const caf::error& why) mutable {
    why ? promise.deliver(why) : promise.deliver(own_entry(self->state));
  };
  if (is_repeated)
    record_choice(self, chosen_now(state, order.generation), respond);
  else if (order.is_active)
    adopt(self, chosen_now(state, order.generation), respond);
  else if (state.learner && role.handover.epoch == 0)
    adopt(self, with_choice({order.generation, false}, role.chosen_at), respond);
  else
    hand_over_site(self, order.generation, respond);
  return promise;
}

/// The other learners of its site know the time, and may have what is damaged here.
caf::result<replication_status> describe(pointer self) {
  const auto& state = self->state;
  if (state.active) return self->delegate(state.active, get_replication_status{});
  const auto own = own_entry(state);
  replication_status result{broker_duty::joining, own.member, {}, own.lag_bytes, {}, {}};
  if (state.learner && !state.config.has_other_site()) result.master = state.learner->master();
  for (const auto& one : sites_of(state).own)
    if (one.broker == own.broker && one.member != own.member)
      result.copies.push_back({one.member, one.address, one.lag_bytes, one.silent_ms, false});
  return result;
}

void take_follower_event(pointer self, const follow_news& notification) {
  auto& duty = self->state.parts.duty;
  if (self->state.learner) self->state.learner->take_follower_event(notification);
  if (notification.state == follow_state::following)
    duty.identity.lacks_messages = duty.identity.is_replaced = false;
}

void take_down(pointer self, const caf::down_msg& down) {
  auto& state = self->state;
  if (!state.active || state.active.address() != down.source)
    return state.directory->take_down(down.source);
  state.active = nullptr;
  if (const auto then = std::exchange(state.after_active, nullptr)) return then();
  self->send_exit(self, down.reason ? down.reason : caf::error{caf::exit_reason::unknown});
}

void start(pointer self, const broker_config& config, site_coordinator_parts parts) {
  auto& state = self->state;
  state.config = config;
  state.parts = std::move(parts);
  const auto& duty = state.parts.duty;
  const bool was_moved = config.has_other_site() && duty.identity.site == config.site_name;
  state.role = was_moved ? duty.identity.role : site_role{0, !config.async_learner};
  state.started = self->clock().now();
  state.moving_until = state.started + round_interval;
  duty.lease->revoke();
  if (config.has_other_site()) duty.counters->standby_end = 0;
  duty.counters->has_handed_over = state.role.handover.epoch > 0;
  state.directory.emplace(
    self, site_directory::site{duty.connector, config.namesrv_addr},
    site_directory::site{state.parts.master_connector, config.other_site_namesrv_addr},
    [=] { decide(self); });
  if (!state.role.is_active) begin_learner(self);
  self->send(self, keep_duty{});
}

inbox::behavior_type site_coordinator_actor(pointer self, const broker_config& config,
                                            site_coordinator_parts parts) {
  make_safe(self);
  start(self, config, std::move(parts));
  self->set_down_handler([=](caf::down_msg& down) { take_down(self, down); });
  self->set_exit_handler([=](caf::exit_msg& message) {
    auto& state = self->state;
    state.parts.duty.lease->revoke();
    if (state.active) self->send_exit(state.active, caf::exit_reason::user_shutdown);
    state = {};
    self->quit(std::move(message.reason));
  });
  return {
    [](const end_acting&) { return acting_ended{}; },
    [](const return_groups&) { return groups_returned{}; },
    [](const master_told&) {},
    [](const copies_changed&) {},
    [](const hand_over&) {},
    [=](const follow_news& notification) { take_follower_event(self, notification); },
    [=](const get_replication_status&) { return describe(self); },
    [=](const move_site& order) { return obey(self, order); },
    [=](const keep_duty&) { run_round(self); },
  };
}

} // namespace

} // namespace cafmq::site_coordinator

namespace cafmq {

duty_keeper_handle spawn_site_coordinator(caf::actor_system& system, const broker_config& config,
                                          site_coordinator_parts parts) {
  auto* home = parts.duty.home;
  return spawn_in(home, system, site_coordinator::site_coordinator_actor, config, std::move(parts));
}

} // namespace cafmq

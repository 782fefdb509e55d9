#include "actors/broker/replication/controlled_keeper_actor.hpp"

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>
#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/broker/protocol/damage_restoring.hpp"
#include "actors/broker/protocol/epoch_record.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/second_clock.hpp"
#include "actors/broker/replication/controlled_keeper_state_actor.hpp"
#include "actors/broker/replication/remember_master_actor.hpp"
#include "actors/rules/quorum.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace controlled_keeper {

namespace {

/// How long a successor may take to show that it copies. Sends go on meanwhile.
constexpr std::chrono::milliseconds rehearsal_limit{2'000};
/// How long sends wait then for it to copy the last messages.
constexpr std::chrono::milliseconds pause_limit{500};
constexpr std::chrono::milliseconds hand_over_limit{2'000};
/// How often it reports at most.
constexpr std::chrono::milliseconds report_interval_min{10};

/// `then` when the broker does it, unless there is another reign by then.
void change_to(
  pointer self, broker_duty duty, const std::function<void()>& then = [] {}) {
  auto& state = self->state;
  const auto epoch = state.now.epoch;
  const auto master = duty == broker_duty::following ? state.now.address : std::string{};
  const bool is_lossless =
    state.election.is_lossless
    || (state.parts.was_handed_over && epoch == epoch_floor(state.parts.generation) + 1);
  const change_duty wanted{duty, epoch, master, !is_lossless, state.election.is_forced};
  state.role->change(wanted, [=] {
    if (self->state.now.epoch == epoch && self->state.role->current() == duty) then();
  });
}

// -- leading --------------------------------------------------------------------------------------

/// Else a stalled member would hold up the last records of the former master, and their resends.
void mark_epoch_start(pointer self) {
  const auto needs_fewer = [](const replica_set& set) {
    return write_quorum(set) < set.members.size();
  };
  if (std::ranges::any_of(self->state.members.required(), needs_fewer))
    self->send(self->state.parts.metadata_store, append_epoch_record{});
}

void lead_log_now(pointer self) {
  auto& state = self->state;
  state.role->lead_log_in(
    {state.now.epoch, rule_of(state.config)},
    [=, epoch = state.now.epoch](const log_extent& log) {
      if (self->state.now.epoch != epoch) return;
      self->state.epoch_start = log.end;
      self->state.is_verified = true;
      require_members(self);
      change_to(self, broker_duty::leading, [=] {
        mark_epoch_start(self);
        settle_members(self);
      });
    },
    [=](const caf::error& why) {
      // It reports no more, so that another member gets the office.
      self->state.problem = "this broker cannot become the master: " + sentence(why);
    });
}

/// Without a response, only synchronous replication and a log that this process has verified show
/// that nothing is lost.
void ask_about_election(pointer self, const countdown& open) {
  auto& state = self->state;
  state.election = {state.is_verified && rule_of(state.config) == copy_rule::all_copies};
  const auto& to = state.controllers[state.leading];
  if (!to.handle) return open.finish();
  make_request(self, to.handle, state.lease / 4,
               describe_election{state.now.broker, state.now.epoch})
    .then(
      [=, epoch = state.now.epoch](const election_description& told) {
        if (self->state.now.epoch == epoch) self->state.election = told;
        open.finish();
      },
      open);
}

/// The wait is short: a replica that does not respond stores none of its messages either.
void await_clocks(pointer self, const std::map<std::int64_t, std::string>& peers,
                  const countdown& open) {
  const auto& state = self->state;
  if (!state.parts.clock_check || peers.empty()) return open.finish();
  self->request(state.parts.clock_check, state.lease / 4, await_second_clock{peers})
    .then([=](const await_second_clock&) { open.finish(); },
          [=](const caf::error&) { open.finish(); });
}

/// Other members may have what is damaged at the end of this log.
void lead(pointer self, std::int32_t quorum) {
  auto& state = self->state;
  std::map<std::int64_t, std::string> peers;
  for (const auto& one : state.replicas)
    if (one.id != state.config.broker_id) peers.emplace(one.id, one.address);
  state.members.begin(state.now, quorum, state.parts.identity.copy_id(),
                      self->clock().now() + state.lease);
  state.role->prepare_to_lead();
  const countdown open{3, [=, epoch = state.now.epoch](const caf::error&) {
                         if (self->state.now.epoch == epoch) lead_log_now(self);
                       }};
  ask_about_election(self, open);
  await_clocks(self, peers, open);
  self->request(state.parts.cold_reader, caf::infinite, restore_log_end{std::move(peers)})
    .then([=](damage_restored) { open.finish(); }, [=](const caf::error&) { open.finish(); });
}

void order_following(pointer self) {
  auto& state = self->state;
  if (state.now.epoch <= state.fence.epoch) return;
  state.role->follow({state.now.address, state.now.epoch, follow_mode::follow, state.may_discard,
                      state.doubtful_epoch});
}

void follow(pointer self) {
  auto& state = self->state;
  remember_master(self, state.parts.metadata_store, state.now.master, state.now.address);
  state.role->stop_leading(state.now.epoch);
  change_to(self, broker_duty::following, [=] { order_following(self); });
}

/// It is from before this site was promoted, or the other site is about to take over.
bool is_void(const controlled_keeper_state& state, const reign& told) {
  return state.has_stood_down
         || (told.epoch > 0 && told.epoch <= epoch_floor(state.parts.generation));
}

/// The operator has decided for the present master.
void discard_and_follow(pointer self) {
  auto& state = self->state;
  // A follower that has refused belongs to this reign, so the broker has stopped leading.
  state.may_discard = true;
  if (state.followed.state == follow_state::refused) order_following(self);
}

} // namespace

void take_reign(pointer self, const reign& told, std::int32_t quorum) {
  auto& state = self->state;
  if (told.broker.value != state.config.broker_name || told.epoch < state.now.epoch
      || is_void(state, told))
    return;
  if (told.epoch == state.now.epoch) {
    if (!is_master(state) || !state.members.learn(told, quorum)) return;
    state.now = told;
    if (state.role->current() != broker_duty::joining) require_members(self);
    settle_members(self);
    return;
  }
  state.former = std::exchange(state.now, told);
  if (is_master(state))
    stop_acknowledging(state);
  else
    stop_storing(state);
  state.now_since = self->clock().now();
  state.replicas_at_election = told.in_sync.size();
  state.successor = 0;
  state.has_resigned = false;
  state.may_discard = false;
  state.followed = {};
  log::info("new-master", "replica ", told.master, " is the master of ", told.broker,
            " in master epoch ", told.epoch);
  if (is_master(state))
    lead(self, quorum);
  else
    follow(self);
}

void take_directive(pointer self, const replica_directive& directive) {
  auto& state = self->state;
  const auto& told = directive.told;
  if (told.reign.broker.value != state.config.broker_name || is_void(state, told.reign)) return;
  const auto known = state.replicas.size();
  if (told.reign.epoch >= state.now.epoch && told.reign.epoch > 0) {
    state.replicas = directive.replicas;
    state.doubtful_epoch = directive.doubtful_epoch;
  }
  take_reign(self, told.reign, directive.quorum);
  obey_fence(self, directive.fence);
  if (told.reign.epoch != state.now.epoch) return;
  probe_peers(self, directive.wants_probes);
  if (state.log_id.empty() || state.log_id != directive.log_id) read_log_id(self);
  if (directive.may_discard) discard_and_follow(self);
  if (!is_master(state)) return;
  state.members.miss(told.gone);
  if (known != state.replicas.size() && state.role->current() == broker_duty::leading)
    require_members(self);
  settle_members(self);
}

namespace {

// -- handing over ---------------------------------------------------------------------------------

void resume(pointer self, const std::string& why) {
  auto& state = self->state;
  log::warn("hand-over-failed", "replica ", state.successor, " of ",
            log::as{"broker", state.config.broker_name}, " cannot become the master: ", why);
  state.successor = 0;
  state.election.is_lossless = true; // it follows itself
  if (state.role->current() == broker_duty::pausing)
    change_to(self, broker_duty::leading, [=] { settle_members(self); });
}

/// Until there is an answer: the wish may have got lost, or the one who would have told. When the
/// successor takes too long, this broker follows itself, in a new reign.
void resign_now(pointer self) {
  auto& state = self->state;
  stop_storing(state);
  state.has_resigned = true;
  const bool is_late = self->clock().now() >= state.hand_over_end;
  ask_controller(
    self,
    resign{state.now.broker, state.now.epoch, is_late ? state.config.broker_id : state.successor},
    [=](const caf::expected<reign>& agreed) {
      if (agreed) take_reign(self, *agreed, -1);
    });
}

/// `then` when the successor has copied what `whom` keeps, unless the hand-over is over by then.
template <class Whom>
void await_successor(pointer self, const Whom& whom, std::chrono::milliseconds limit,
                     bool is_rehearsal, const std::function<void()>& then) {
  auto still_wanted = [=, epoch = self->state.now.epoch, successor = self->state.successor] {
    return self->state.now.epoch == epoch && self->state.successor == successor;
  };
  make_request(self, whom, limit, await_copy{self->state.successor, is_rehearsal})
    .then(
      [=](const copy_complete&) {
        if (still_wanted()) then();
      },
      [=](const caf::error& why) {
        if (!still_wanted()) return;
        const bool is_late = why == caf::sec::request_timeout;
        resume(self, is_late
                       ? "it has not caught up within " + std::to_string(limit.count()) + " ms"
                       : sentence(why));
      });
}

/// A successor that cannot copy now would keep all sends waiting. So it shows first that it can.
void begin_hand_over(pointer self, const hand_over& order) {
  auto& state = self->state;
  const bool is_possible = state.role->current() == broker_duty::leading && state.successor == 0
                           && order.epoch == state.now.epoch
                           && std::ranges::binary_search(state.now.in_sync, order.successor)
                           && order.successor != state.config.broker_id;
  if (!is_possible) return;
  state.successor = order.successor;
  auto resign_when_copied = [=] {
    await_successor(self, self->state.parts.source, pause_limit, false, [=] {
      self->state.hand_over_end = self->clock().now() + hand_over_limit;
      resign_now(self);
    });
  };
  await_successor(self, state.parts.source, rehearsal_limit, true, [=] {
    change_to(self, broker_duty::pausing, [=] {
      await_successor(self, self->state.parts.metadata_store, pause_limit, false,
                      resign_when_copied);
    });
  });
}

/// Progress goes into the log, and sends that are under way get their responses. Whatever is
/// unconfirmed after that is part of the handover, too.
caf::result<stood_down> stand_down_now(pointer self) {
  auto& state = self->state;
  if (state.role->current() != broker_duty::leading || state.successor != 0 || state.has_stood_down)
    return make_error(errc::is_slave, "this replica is not the master");
  state.has_stood_down = true;
  auto promise = self->make_response_promise<stood_down>();
  const auto finish = [=](const auto&) mutable {
    stop_storing(self->state);
    self->state.has_resigned = true;
    const auto& now = self->state.now;
    auto electable = now.in_sync;
    for (const auto& set : self->state.members.required())
      for (const auto id : set.members)
        if (std::ranges::count(electable, id) == 0) electable.push_back(id);
    promise.deliver(stood_down{{now.epoch, {}, std::move(electable)}});
  };
  const auto confirm = [=](const auto&) {
    make_request(self, self->state.parts.metadata_store, pause_limit, confirm_metadata{pause_limit})
      .then(finish, finish);
  };
  change_to(self, broker_duty::pausing, [=] {
    make_request(self, self->state.parts.metadata_store, pause_limit, await_copy{-1})
      .then(confirm, confirm);
  });
  return promise;
}

// -- status ---------------------------------------------------------------------------------------

std::vector<std::string> problems(pointer self) {
  const auto& state = self->state;
  std::vector<std::string> result;
  if (!state.problem.empty()) result.push_back(state.problem);
  if (auto problem = controller_problem(self); !problem.empty())
    result.push_back(std::move(problem));
  if (state.role->current() == broker_duty::leading && state.now.in_sync.size() < 2)
    result.push_back("no slave is in sync: if this broker stops, " + state.config.broker_name
                     + " has no master until it is back");
  if (state.role->current() == broker_duty::following && !state.followed.problem.empty())
    result.push_back(state.followed.problem);
  return result;
}

/// Name servers forget the former master when this one takes its place there.
void add_former_master(pointer self, std::vector<copy_status>& to) {
  const auto& state = self->state;
  const auto& former = state.former;
  const bool is_missed =
    former.epoch > 0 && former.master != state.config.broker_id
    && state.now.in_sync.size() < std::max<std::size_t>(2, state.replicas_at_election)
    && std::ranges::find(to, former.master, &copy_status::member) == to.end();
  if (!is_missed) return;
  const auto silent =
    std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now() - state.now_since);
  to.push_back({former.master, former.address, -1, silent.count(), false});
}

/// A former master that has followed is a slave like any other, and name servers report its loss.
void note_slaves(controlled_keeper_state& state, const std::vector<std::int64_t>& in_sync) {
  if (std::ranges::binary_search(in_sync, state.former.master)
      || in_sync.size() + 1 >= state.replicas_at_election)
    state.replicas_at_election = 0;
}

caf::result<replication_status> describe(pointer self) {
  auto& state = self->state;
  replication_status result{state.role->current(), state.config.broker_id, {}, -1, {},
                            problems(self)};
  auto promise = self->make_response_promise<replication_status>();
  auto fail = [=](const caf::error& why) mutable { promise.deliver(why); };
  if (state.role->current() == broker_duty::following) {
    result.master = state.now.address;
    result.conflict = state.followed.conflict;
    state.role->query_follower(
      [=](const follow_news& news) mutable {
        result.behind_bytes = news.behind_bytes;
        promise.deliver(std::move(result));
      },
      fail);
    return promise;
  }
  make_request(self, state.parts.source, caf::infinite, get_copies{})
    .then(
      [=](const copies_status& copies) mutable {
        result.copies = copies.copies;
        if (self->state.role->current() == broker_duty::leading)
          add_former_master(self, result.copies);
        promise.deliver(std::move(result));
      },
      fail);
  return promise;
}

// -------------------------------------------------------------------------------------------------

void start(pointer self, const broker_config& config, duty_keeper_parts parts) {
  auto& state = self->state;
  state.config = config;
  state.parts = std::move(parts);
  use_controllers(state, config.controller_addr);
  state.life = std::to_string(self->clock().now().time_since_epoch().count()) + "-"
               + std::to_string(self->id());
  state.next_warning = self->clock().now() + warning_delay;
  stop_acknowledging(state);
  state.role.emplace(self, replica_settings_of(config), state.parts,
                     replica_role::follower_options{state.parts.connector});
  self->send(self, keep_duty{});
}

void stop(pointer self) {
  auto& state = self->state;
  stop_acknowledging(state);
  state.role.reset();
  state.controllers.clear();
  state.parts = {};
}

inbox::behavior_type controlled_keeper_actor(pointer self, const broker_config& config,
                                             duty_keeper_parts parts) {
  make_safe(self);
  start(self, config, std::move(parts));
  self->set_down_handler([=](caf::down_msg& down) {
    for (auto& one : self->state.controllers)
      if (one.handle && one.handle.address() == down.source) one.handle = nullptr;
  });
  self->set_exit_handler([=](caf::exit_msg& message) {
    stop(self);
    self->quit(std::move(message.reason));
  });
  return {
    [](const end_acting&) { return acting_ended{}; }, // nobody stands in where controllers decide
    [](const return_groups&) { return groups_returned{}; },
    [](const master_told&) {},
    [=](const follow_news& news) {
      self->state.followed = news;
      self->state.role->take_follower_event(news);
      if (news.state == follow_state::following && news.behind_bytes == 0
          && !std::exchange(self->state.is_verified, true))
        report(self);
    },
    [=](const copies_changed& news) {
      note_slaves(self->state, news.in_sync);
      self->state.members.see(news);
      settle_members(self);
    },
    [=](const replica_directive& directive) {
      take_directive(self, directive);
      report(self); // a new master has no lease yet
    },
    [=](const controllers_changed& news) { take_controllers(self, news); },
    [=](const hand_over& order) { begin_hand_over(self, order); },
    [=](stand_down) { return stand_down_now(self); },
    [=](const get_replication_status&) { return describe(self); },
    [=](const keep_duty& reminder) {
      report(self);
      if (!self->state.has_stood_down) {
        if (self->state.has_resigned) resign_now(self); // until there is another reign
        settle_members(self);
        hand_over_for_grants(self);
      }
      self->delayed_send(self, std::max(self->state.lease / 4, report_interval_min), reminder);
    },
  };
}

} // namespace

} // namespace controlled_keeper

duty_keeper_handle spawn_controlled_keeper(caf::actor_system& system, const broker_config& config,
                                           duty_keeper_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, controlled_keeper::controlled_keeper_actor, config,
                  std::move(parts));
}

} // namespace cafmq

#include "actors/broker/replication/duty_keeper_actor.hpp"

#include <algorithm>
#include <caf/typed_response_promise.hpp>
#include <limits>
#include <utility>

#include "actors/broker/replication/duty_keeper_state_actor.hpp"
#include "actors/broker/replication/remember_master_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/controlling.hpp"

namespace cafmq {

namespace duty_keeping {

void change(pointer self, broker_duty duty, std::function<void()> then) {
  auto& state = self->state;
  const bool may_lack_confirmed =
    duty == broker_duty::acting ? !state.is_waited_for : state.parts.identity.lacks_messages;
  state.role->change({duty, 0, state.master, may_lack_confirmed, state.has_predecessor},
                     std::move(then));
}

namespace {

/// How long a slave waits for a master that is there but does not let it copy, before it stands in.
constexpr std::chrono::milliseconds master_patience{1'000};
/// The same where only a name server knows no master: it may have restarted, and hear of it soon.
constexpr std::chrono::milliseconds registration_patience{3'000};
constexpr log_position everything{std::numeric_limits<std::int64_t>::max()};

// -- a slave --------------------------------------------------------------------------------------

void follow(pointer self) {
  auto& state = self->state;
  if (state.master.empty()) return;
  state.role->follow({state.master, 0, follow_mode::follow});
}

bool may_stand_in(const keeper_state& state) {
  return state.config.enable_slave_acting_master && state.role->current() == broker_duty::following
         && state.is_lost && !state.has_other_log;
}

void stand_in(pointer self) {
  auto& state = self->state;
  if (!may_stand_in(state)) return;
  make_request(self, state.parts.commit_log, caf::infinite, get_log_extent{})
    .then(
      [=](const log_extent& log) {
        auto& now = self->state;
        if (!may_stand_in(now) || !log.has_messages) return;
        log::info("slave-stands-in",
                  "the master is down; this slave serves its consumers until it is back");
        self->send(now.parts.commit_log, copies_advanced{everything, false});
        delay_locks_of_master(self);
        change(self, broker_duty::acting);
      },
      [](const caf::error&) {});
}

/// The master was only out of reach. What groups did here goes to it; theirs may have gone on
/// there.
void return_to_master(pointer self) {
  change(self, broker_duty::following, [=] {
    auto& state = self->state;
    make_request(self, state.parts.metadata_store, caf::infinite, get_all_progress{})
      .then(
        [=](const all_progress& progress) {
          make_request(self, self->state.parts.connector, reunion_patience,
                       connect_broker{self->state.master})
            .then(
              [=](const broker_link& link) {
                make_request(self, link.handle, reunion_patience, return_groups{progress.groups})
                  .then([](const groups_returned&) {},
                        [](const caf::error& why) {
                          log::warn(
                            "offsets-not-merged",
                            "the master did not accept the group offsets committed on this slave: ",
                            sentence(why), "; messages will be redelivered");
                        });
              },
              [](const caf::error&) {});
        },
        [](const caf::error&) {});
  });
}

void hear_master(pointer self, const follow_news& news) {
  auto& state = self->state;
  const auto now = self->clock().now();
  state.role->take_follower_event(news);
  if (news.state == follow_state::following) {
    remember_master(self, state.parts.metadata_store, 0, news.address);
    state.is_lost = false;
    if (!std::exchange(state.follows, true)) report_no_locks(self);
    state.knows_locks = true;
    state.is_waited_for = news.is_waited_for;
    state.has_other_log = false;
    state.may_act = {};
    if (state.role->current() == broker_duty::acting) return_to_master(self);
    return;
  }
  if (news.state == follow_state::refused) {
    // It serves, but other messages. The offsets here would make its consumers skip some.
    state.is_lost = false;
    state.has_other_log = true;
    if (state.role->current() == broker_duty::acting) change(self, broker_duty::following);
    return;
  }
  state.follows = false;
  if (news.is_own_fault) { // a full disk is no reason to take the master's consumers
    state.knows_locks = false;
    state.is_lost = false;
    if (state.role->current() == broker_duty::acting) return_to_master(self);
    return;
  }
  if (!std::exchange(state.is_lost, true)) state.lost_since = now;
  if (news.was_closed && now >= state.may_act) stand_in(self);
}

/// Who the master is, by the name servers. They know none when it is away.
void hear_name_server(pointer self, const std::string& address) {
  auto& state = self->state;
  if (state.config.broker_id == 0) return;
  if (address.empty()) { // one that has just started knows nobody, which is no news of the master
    if (!state.follows && !std::exchange(state.is_lost, true))
      state.lost_since = self->clock().now() + registration_patience - master_patience;
    return;
  }
  if (address == state.parts.address || (address == state.master && !state.is_lost)) return;
  state.master = address;
  follow(self);
}

caf::result<acting_ended> end_standing_in(pointer self, const end_acting& request) {
  auto& state = self->state;
  if (state.config.broker_id == 0 || request.broker.value != state.config.broker_name)
    return make_error(errc::invalid_parameter,
                      "this broker is not a slave of " + request.broker.value);
  const bool has_acted = state.role->current() == broker_duty::acting;
  // While it grants no locks, its owners must not replace the master's.
  const bool is_newer =
    has_acted && !state.config.lock_in_strict_mode && self->clock().now() >= state.locks_from;
  state.master = request.address;
  state.may_act = self->clock().now() + reunion_patience;
  state.lost_since = state.may_act;
  auto promise = self->make_response_promise<acting_ended>();
  auto answer = [=]() mutable {
    follow(self);
    make_request(self, self->state.parts.metadata_store, caf::infinite, get_all_progress{})
      .then(
        [=](const all_progress& progress) mutable {
          promise.deliver(acting_ended{is_newer, progress.groups});
        },
        [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  };
  if (has_acted)
    change(self, broker_duty::following, answer);
  else
    answer();
  return promise;
}

void begin_slave(pointer self) {
  auto& state = self->state;
  self->send(state.parts.source, require_copies{0, copy_rule::none, {}, true});
  look_for_own_locks(self);
  change(self, broker_duty::following);
}

// -- both -----------------------------------------------------------------------------------------

void look_around(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const auto patience = state.parts.identity.lacks_messages ? recovery_patience : reunion_patience;
  if (state.role->current() == broker_duty::joining && state.slaves.contains(state.asked)
      && !state.awaits_slave && now - state.heard > patience)
    state.role->query_follower(
      [=](const follow_news& news) {
        auto& later = self->state;
        // A long way to catch up is no silence.
        if (std::exchange(later.news.behind_bytes, news.behind_bytes) != news.behind_bytes)
          later.heard = self->clock().now();
        else
          ask_next_slave(self);
      },
      [](const caf::error&) {});
  if (now >= state.may_act && now - state.lost_since > master_patience) stand_in(self);
  self->delayed_send(self, keeper_tick_interval, keep_duty{});
}

caf::result<replication_status> describe(pointer self) {
  auto promise = self->make_response_promise<replication_status>();
  auto& state = self->state;
  replication_status status;
  status.duty = state.role->current();
  status.member = state.config.broker_id;
  if (state.config.broker_id > 0) {
    status.master = state.master;
    state.role->query_follower(
      [=](const follow_news& news) mutable {
        status.behind_bytes = news.behind_bytes;
        status.conflict = news.conflict;
        // Who stands in has no master to copy: that is why, and no problem.
        const bool is_known =
          status.duty == broker_duty::acting && news.state == follow_state::lost;
        if (!news.problem.empty() && !is_known) status.problems.push_back(news.problem);
        promise.deliver(std::move(status));
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
    return promise;
  }
  make_request(self, state.parts.source, caf::infinite, get_copies{})
    .then(
      [=](const copies_status& copies) mutable {
        status.copies = copies.copies;
        const auto& config = self->state.config;
        if (status.duty == broker_duty::joining) // they have not asked yet, and may help
          for (const auto& [member, address] : self->state.slaves)
            if (std::ranges::find(status.copies, member, &copy_status::member)
                == status.copies.end())
              status.copies.push_back({member, address, -1, 0, false});
        if (const auto& problem = self->state.problem; !problem.empty())
          status.problems.push_back(problem);
        else if (status.copies.empty() && config.is_synchronous())
          status.problems.push_back("no slave replicates " + config.broker_name
                                    + (config.replicas_min() > 1
                                         ? ", so it refuses sends"
                                         : ", so its messages have only one replica")
                                    + "; start a slave, or set brokerRole to ASYNC_MASTER");
        promise.deliver(std::move(status));
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void stop(pointer self, caf::exit_msg& message) {
  auto& state = self->state;
  state.role.reset();
  state.parts = {};
  self->quit(std::move(message.reason));
}

inbox::behavior_type duty_keeper_actor(pointer self, const broker_config& config,
                                       duty_keeper_parts parts) {
  make_safe(self);
  auto& state = self->state;
  state.config = config;
  state.parts = std::move(parts);
  state.role.emplace(
    self, replica_settings_of(config), state.parts,
    replica_role::follower_options{state.parts.connector, state.parts.identity.is_replaced});
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, message); });
  const bool is_master = config.broker_id == 0;
  if (is_master)
    begin_master(self);
  else
    begin_slave(self);
  self->delayed_send(self, keeper_tick_interval, keep_duty{});
  return {
    [=](const end_acting& request) { return end_standing_in(self, request); },
    [=](const return_groups& returned) {
      self->send(self->state.parts.host, merge_progress{returned.groups, false});
      take_lock_report(self, returned);
      return groups_returned{};
    },
    [=](const master_told& told) { hear_name_server(self, told.address); },
    [=](const follow_news& news) { is_master ? hear_slave(self, news) : hear_master(self, news); },
    [](const copies_changed&) {}, // only controllers want to know
    [](const hand_over&) {},
    [=](const get_replication_status&) { return describe(self); },
    [=](const keep_duty&) { look_around(self); },
    [=](look_for_name_server) { look_for_slaves(self, 0); },
    [=](const force_master& request) { return stop_waiting(self, request); },
  };
}

} // namespace

} // namespace duty_keeping

duty_keeper_handle spawn_duty_keeper(caf::actor_system& system, const broker_config& config,
                                     duty_keeper_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, duty_keeping::duty_keeper_actor, config, std::move(parts));
}

} // namespace cafmq

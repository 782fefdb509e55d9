#include "actors/controller/controller_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/controller/controller_state_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/controller_status.hpp"

namespace cafmq {

namespace controlling {

namespace {

/// A master that hands over gives up after two seconds.
constexpr std::chrono::milliseconds promotion_limit{3'000};

/// Far more than there are; a broken sender must not fill the memory.
constexpr std::size_t members_max = 10'000;

// -- members --------------------------------------------------------------------------------------

/// A master that has restarted hears of no reign: its former life was elected.
void send_directives(controller_pointer self, const broker_name& broker) {
  const auto& state = self->state;
  for (auto one = state.members.lower_bound({broker, INT64_MIN});
       one != state.members.end() && one->first.first == broker; ++one) {
    const auto& [keeper, report] = one->second;
    self->send(keeper, state.course->directive_for(report, self->clock().now()));
  }
}

/// All members of the broker name learn of its reign.
void announce(controller_pointer self, const broker_name& broker) {
  auto& state = self->state;
  const auto* now_agreed = state.agreed.find(broker);
  if (now_agreed == nullptr) return;
  const auto& now = now_agreed->reign;
  send_directives(self, broker);
  std::erase_if(state.promotions, [&](auto& one) {
    if (one.wish.broker != broker || now.epoch <= one.former_epoch) return false;
    if (now.master == one.wish.member)
      one.promise.deliver(now);
    else
      one.promise.deliver(make_error(errc::invalid_parameter,
                                     "replica " + std::to_string(now.master) + " of " + broker.value
                                       + " has become the master in the meantime"));
    return true;
  });
}

void begin(controller_pointer self, begin_reign next,
           const std::function<void(const caf::expected<reign>&)>& then) {
  const auto broker = next.next.reign.broker;
  const auto pins = [&](const controller_state::promotion& one) {
    return one.wish.pins && one.wish.broker == broker && one.wish.member == next.next.reign.master;
  };
  next.next.is_pinned =
    is_balancing(self->state) && std::ranges::any_of(self->state.promotions, pins);
  self->state.node->propose(write_command(next), [=](agreement how, const std::string& result) {
    auto& state = self->state;
    state.course->settle(broker, self->clock().now());
    if (how != agreement::reached) return then(not_leading(state));
    if (!reign_register::was_done(result))
      return then(make_error(errc::invalid_parameter, "the master epoch of " + broker.value
                                                        + " has changed in the meantime"));
    const auto& now = state.agreed.find(broker)->reign;
    log::info("new-master", "replica ", now.master, " of ", broker, " at ",
              log::as{"address", now.address}, " is the master now, in master epoch ", now.epoch);
    announce(self, broker);
    then(now);
  });
}

void begin_due_reigns(controller_pointer self) {
  auto& state = self->state;
  if (state.led_term == 0) return;
  if (state.parts->clock) state.course->set_wall_time(state.parts->clock());
  election::controller_count controllers{std::ssize(state.generation.members),
                                         std::ssize(state.generation.members) - 1};
  std::set<std::string> hosts;
  for (const auto& member : state.generation.members) {
    hosts.insert(member.address.substr(0, member.address.rfind(':')));
    if (const auto peer = state.peers.find(member.address);
        peer != state.peers.end() && peer->second.handle)
      --controllers.absent;
  }
  controllers.machines = std::ssize(hosts);
  state.course->set_controllers(controllers);
  for (const auto& next : state.course->due(self->clock().now()))
    begin(self, next, [](const caf::expected<reign>&) {});
  for (const auto& [broker, order] : state.course->due_switchovers(self->clock().now()))
    if (const auto master = state.members.find({broker, state.agreed.find(broker)->reign.master});
        master != state.members.end())
      self->send(master->second.keeper, order);
  for (const auto& broker : state.course->take_changed())
    send_directives(self, broker);
}

void record_replicas(controller_pointer self, const broker_name& broker) {
  auto& state = self->state;
  if (state.led_term == 0 || state.recording.contains(broker)) return;
  const auto record = state.course->due_record(broker, self->clock().now());
  if (!record) return;
  state.recording.insert(broker);
  state.node->propose(write_command(*record),
                      [=](agreement, const std::string&) { self->state.recording.erase(broker); });
}

} // namespace

void look_after(controller_pointer self) {
  auto& state = self->state;
  if (state.next) begin_next_generation(self);
  if (const auto failure = state.node && !state.failure ? state.node->failure() : state.failure) {
    log::error("controller-failed", "controller ", state.config.controller_id,
               " exits: ", sentence(failure));
    self->quit(failure);
    return;
  }
  const auto term = state.node && state.node->leads() ? state.node->term() : 0;
  state.course->note_running(self->clock().now());
  if (term == state.led_term) return;
  state.led_term = term;
  state.members.clear();
  state.recording.clear();
  state.balance = {};
  for (auto& one : std::exchange(state.promotions, {}))
    one.promise.deliver(not_leading(state));
  if (term == 0) return;
  log::info("controller-leads", "controller ", state.config.controller_id, " is the leader");
  state.course->begin(self->clock().now());
}

namespace {

bool has_room(const controller_state& state, const report_member& report) {
  return state.members.size() < members_max
         || state.members.contains({report.broker, report.member});
}

void note_member(controller_pointer self, const report_member& report) {
  const auto sender = self->current_sender();
  if (!sender) return;
  auto& known = self->state.members[{report.broker, report.member}];
  known.report = report;
  auto keeper = caf::actor_cast<replica_handle>(sender);
  if (known.keeper == keeper) return;
  if (known.keeper) self->demonitor(known.keeper.address());
  self->monitor(keeper);
  known.keeper = std::move(keeper);
}

caf::result<replica_directive> hear(controller_pointer self, const report_replica& whole) {
  const auto& report = whole.member;
  auto& state = self->state;
  look_after(self);
  tell_generation(self, report);
  state.tally.hear(report, self->clock().now());
  if (!whole.gets_responses) state.tally.forget(report.broker, report.member);
  if (state.led_term == 0) return not_leading(state);
  if (!has_room(state, report))
    return make_error(errc::invalid_parameter,
                      "more than " + std::to_string(members_max)
                        + " brokers report to these controllers; use others for the rest");
  if (const auto rival = state.course->rival_of(report, self->clock().now()))
    return make_error(errc::broker_name_taken, "replica " + std::to_string(report.member) + " of "
                                                 + report.broker.value + " already runs at "
                                                 + *rival + "; give this one another brokerId");
  note_member(self, report);
  state.course->hear(whole, self->clock().now());
  auto promise = self->make_response_promise<replica_directive>();
  state.node->prove([=](bool leads) mutable {
    if (!leads || self->state.next)
      promise.deliver(not_leading(self->state));
    else
      promise.deliver(self->state.course->directive_for(report, self->clock().now()));
  });
  begin_due_reigns(self);
  record_replicas(self, report.broker);
  return promise;
}

void lose(controller_pointer self, const caf::actor_addr& who) {
  auto& state = self->state;
  lose_peer(state, who);
  for (auto one = state.members.begin(); one != state.members.end();) {
    if (one->second.keeper.address() != who) {
      ++one;
      continue;
    }
    state.course->lose(one->first.first, one->first.second);
    one = state.members.erase(one);
  }
  begin_due_reigns(self);
}

caf::result<reign> change(controller_pointer self, const change_in_sync& wish) {
  look_after(self);
  if (self->state.led_term == 0) return not_leading(self->state);
  auto promise = self->make_response_promise<reign>();
  self->state.node->propose(
    write_command(wish), [=](agreement how, const std::string& result) mutable {
      if (how != agreement::reached) {
        promise.deliver(not_leading(self->state));
      } else if (!reign_register::was_done(result)) {
        promise.deliver(
          make_error(errc::invalid_parameter, "the master epoch of " + wish.broker.value
                                                + " is stale, or its in-sync replicas changed"));
      } else {
        promise.deliver(self->state.agreed.find(wish.broker)->reign);
        announce(self, wish.broker);
      }
    });
  return promise;
}

/// nullopt: this member can follow the master.
std::optional<caf::error> refusal(const controller_state& state, const broker_name& broker,
                                  std::int64_t member) {
  if (state.led_term == 0) return not_leading(state);
  if (state.agreed.find(broker) == nullptr)
    return make_error(errc::broker_not_exist, "the controllers do not know broker " + broker.value);
  if (!state.course->is_in_sync(broker, member))
    return make_error(errc::invalid_parameter,
                      "replica " + std::to_string(member) + " of " + broker.value
                        + " is not in sync: it lacks messages, or is offline");
  return std::nullopt;
}

caf::result<reign> replace(controller_pointer self, const resign& wish) {
  auto& state = self->state;
  look_after(self);
  if (auto refused = refusal(state, wish.broker, wish.successor)) return std::move(*refused);
  if (state.agreed.find(wish.broker)->reign.epoch != wish.epoch)
    return make_error(errc::invalid_parameter,
                      "the master epoch of " + wish.broker.value + " is stale");
  const auto next = state.course->succession(wish.broker, wish.successor, self->clock().now());
  if (!next)
    return make_error(errc::invalid_parameter, "replica " + std::to_string(wish.successor) + " of "
                                                 + wish.broker.value + " cannot be reached");
  auto promise = self->make_response_promise<reign>();
  begin(self, *next, [=](const caf::expected<reign>& now) mutable {
    if (now)
      promise.deliver(*now);
    else
      promise.deliver(now.error());
  });
  return promise;
}

caf::result<reign> promote(controller_pointer self, const promote_member& wish) {
  audit::native_change(self->system(), self->current_sender(), change_text(wish));
  auto& state = self->state;
  look_after(self);
  if (auto refused = refusal(state, wish.broker, wish.member)) return std::move(*refused);
  const auto& now = state.agreed.find(wish.broker)->reign;
  if (now.master == wish.member) return wish.pins ? pin(self, now) : caf::result<reign>{now};
  const auto master = state.members.find({wish.broker, now.master});
  if (master == state.members.end())
    return make_error(errc::broker_not_exist,
                      "the master of " + wish.broker.value
                        + " cannot be reached; the controllers replace it automatically if enough "
                          "in-sync replicas run. If they do not, run cafmq doctor");
  auto promise = self->make_response_promise<reign>();
  state.promotions.push_back({wish, now.epoch, self->clock().now() + promotion_limit, promise});
  state.balance.schedule.note_promotion(wish.broker, self->clock().now());
  self->send(master->second.keeper, hand_over{now.epoch, wish.member});
  return promise;
}

caf::result<reign> force(controller_pointer self, const force_master& wish) {
  audit::native_change(self->system(), self->current_sender(), change_text(wish));
  auto& state = self->state;
  look_after(self);
  if (state.led_term == 0) return not_leading(state);
  const auto now = self->clock().now();
  if (auto refused = state.course->force(wish.broker, wish.member, now)) return refused;
  state.balance.schedule.note_promotion(wish.broker, now);
  log::warn("master-forced", "an operator makes replica ", wish.member, " the master of ",
            wish.broker);
  const auto* former = state.agreed.find(wish.broker);
  auto promise = self->make_response_promise<reign>();
  state.promotions.push_back({{wish.broker, wish.member, false},
                              former == nullptr ? 0 : former->reign.epoch,
                              now + 2 * state.config.master_lease + promotion_limit,
                              promise});
  return promise;
}

caf::result<reign> forget(controller_pointer self, const forget_reign& wish) {
  audit::native_change(self->system(), self->current_sender(), change_text(wish));
  auto& state = self->state;
  look_after(self);
  if (state.led_term == 0) return not_leading(state);
  const auto* known = state.agreed.find(wish.broker);
  if (known == nullptr)
    return make_error(errc::broker_not_exist,
                      "the controllers do not know broker " + wish.broker.value);
  reign_command command = wish;
  if (!wish.address.empty() || !state.course->forget(wish.broker, self->clock().now())) {
    const auto running =
      state.course->without_stopped(wish.broker, self->clock().now(), wish.address);
    if (!running)
      return make_error(
        errc::invalid_parameter,
        "a replica of " + wish.broker.value
          + " may be running, or is stopped but still needed for minInSyncReplicas; stop it, or "
            "add a replica or lower that setting, and repeat the command");
    command = *running;
  }
  auto promise = self->make_response_promise<reign>();
  state.node->propose(write_command(command),
                      [=, last = known->reign](agreement how, const std::string&) mutable {
                        if (how == agreement::reached && !self->state.next)
                          promise.deliver(last);
                        else
                          promise.deliver(not_leading(self->state));
                      });
  return promise;
}

void expire_promotions(controller_pointer self) {
  const auto now = self->clock().now();
  std::erase_if(self->state.promotions, [&](auto& one) {
    if (now < one.deadline) return false;
    one.promise.deliver(
      make_error(errc::request_timeout, "the master of " + one.wish.broker.value
                                          + " did not complete the switchover in time: replica "
                                          + std::to_string(one.wish.member)
                                          + " may not have caught up with it"));
    return true;
  });
}

// -------------------------------------------------------------------------------------------------

controller_status report_status(controller_pointer self) {
  auto& state = self->state;
  controller_status result;
  result.id = state.config.controller_id;
  result.elects_unclean = state.config.enable_elect_unclean_master;
  result.initial_replicas = state.config.initial_replicas;
  result.is_in_memory = state.config.controller_store_path.empty();
  if (!state.node) {
    result.problems.push_back(why_no_member(state));
    return result;
  }
  result.leader = leader_of(state);
  result.term = static_cast<std::int64_t>(state.node->term());
  for (const auto& [broker, one] : state.agreed.all()) {
    result.reigns.push_back(one.reign);
    for (const auto& [id, address] : state.agreed.replicas_of(broker).addresses)
      result.replicas.push_back({broker, id, address});
  }
  if (state.led_term != 0) result.problems = state.course->problems(self->clock().now());
  if (auto own = state.node->problem(); !own.empty())
    result.problems.push_back(std::move(own));
  else if (result.leader == 0)
    result.problems.push_back(missing_quorum(state));
  return result;
}

caf::result<replica_listing> list(controller_pointer self) {
  const auto& state = self->state;
  if (state.led_term == 0) return not_leading(state);
  replica_listing result;
  for (const auto& [broker, one] : state.agreed.all())
    result.brokers.push_back({one.reign, state.course->replicas(broker, self->clock().now())});
  return result;
}

/// A replica without a role is not registered, so no command may be able to show this.
void log_problems(controller_pointer self) {
  auto& state = self->state;
  std::vector<std::string> problems;
  if (state.led_term != 0)
    problems = state.course->problems(self->clock().now());
  else if (state.node && state.node->is_recovering())
    problems = {state.node->problem()};
  const auto former = std::exchange(state.logged_problems, std::move(problems));
  for (const auto& problem : state.logged_problems)
    if (std::ranges::count(former, problem) == 0) log::warn("election-waits", problem);
}

void start(controller_pointer self) {
  auto& state = self->state;
  const auto& config = state.config;
  state.course.emplace(state.agreed,
                       reign_course::rules{config.master_lease, config.enable_elect_unclean_master,
                                           config.initial_replicas});
  if (const auto problem = open_generation(self)) {
    log::error("controller-failed", "controller ", config.controller_id,
               " cannot start: ", sentence(problem));
    self->quit(problem);
    return;
  }
  look_after(self);
  self->delayed_send(self, config.heartbeat_interval, controller_tick{});
}

void stop(controller_pointer self) {
  auto& state = self->state;
  if (state.node) state.node->resign();
  for (auto& one : std::exchange(state.promotions, {}))
    one.promise.deliver(make_error(errc::is_slave, "the controller is stopping"));
  state.members.clear();
  state.peers.clear();
  state.parts->connector = nullptr;
}

controller_inbox::behavior_type
controller_actor(controller_pointer self, const controller_config& config, controller_parts parts) {
  make_safe(self);
  self->state.config = config;
  self->state.parts.emplace(std::move(parts));
  self->set_down_handler([=](caf::down_msg& down) { lose(self, down.source); });
  self->set_exit_handler([=](caf::exit_msg& message) {
    stop(self);
    self->quit(std::move(message.reason));
  });
  start(self);
  return {
    [=](const report_replica& report) { return hear(self, report); },
    [=](const change_in_sync& wish) { return change(self, wish); },
    [=](const list_replicas&) { return list(self); },
    [=](const promote_member& wish) { return promote(self, wish); },
    [=](const force_master& wish) { return force(self, wish); },
    [=](const resign& wish) { return replace(self, wish); },
    [=](const controller_packet& packet) {
      take_packet(self, packet);
      look_after(self);
    },
    [=](const forget_reign& wish) { return forget(self, wish); },
    [=](const describe_election& query) -> caf::result<election_description> {
      if (self->state.led_term == 0) return not_leading(self->state);
      return self->state.course->describe(query);
    },
    [=](const get_controller_set&) { return describe_set(self->state); },
    [=](const change_controllers& wish) { return change_set(self, wish); },
    [=](const get_controller_status&) { return report_status(self); },
    [=](const controller_tick& reminder) {
      self->delayed_send(self, self->state.config.heartbeat_interval, reminder);
      tick_generation(self);
      look_after(self);
      expire_promotions(self);
      begin_due_reigns(self);
      balance_masters(self);
      log_problems(self);
    },
  };
}

} // namespace

} // namespace controlling

controller_handle spawn_controller(caf::actor_system& system, placement where,
                                   const controller_config& config, controller_parts parts) {
  auto* home = parts.home;
  if (where == placement::own_thread && home == nullptr)
    return system.spawn<caf::detached>(controlling::controller_actor, config, std::move(parts));
  return spawn_in(home, system, controlling::controller_actor, config, std::move(parts));
}

} // namespace cafmq

#include <memory>
#include <utility>

#include "actors/controller/controller_state_actor.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/settings.hpp"
#include "messages/figures.hpp"

// The leader spreads the masters. Reports name neither a replica's machine nor a drain, so it reads
// the replicas' settings before each move.

namespace cafmq::controlling {

namespace {

constexpr std::chrono::seconds settings_request_limit{3};

struct placement_settings {
  std::string machine;
  std::string drain_target;
};
using settings_by_replica = std::map<controller_state::member_key, placement_settings>;

void observe_replicas(controller_state& state, time_point now) {
  balance_schedule::cluster_view cluster;
  for (const auto& [broker, agreed] : state.agreed.all()) {
    auto& view = cluster[broker];
    view.master = agreed.reign.master;
    for (const auto& one : state.course->replicas(broker, now)) {
      auto& replica = view.replicas[one.id];
      const auto member = state.members.find({broker, one.id});
      if (!one.is_running || member == state.members.end()) continue;
      replica.process = member->second.report.life;
      replica.is_healthy =
        one.fault == replica_fault::none && election::is_intact(agreed, member->second.report);
    }
  }
  state.balance.schedule.observe(std::move(cluster), now);
}

std::vector<broker_placement> placements_of(const controller_state& state,
                                            const settings_by_replica& known) {
  std::vector<broker_placement> result;
  for (const auto& [name, view] : state.balance.schedule.observed()) {
    broker_placement broker{name, view.master, {}, state.agreed.find(name)->is_pinned};
    for (const auto& [id, replica] : view.replicas) {
      auto& placement = broker.replicas[id];
      const auto own = known.find({name, id});
      if (own == known.end()) continue;
      placement = {own->second.machine, replica.is_healthy};
      if (id == view.master) broker.drain_target = own->second.drain_target;
    }
    result.push_back(std::move(broker));
  }
  return result;
}

void move_one_master(controller_pointer self, const settings_by_replica& known) {
  auto& state = self->state;
  auto& schedule = state.balance.schedule;
  const auto now = self->clock().now();
  observe_replicas(state, now);
  if (!schedule.is_due(now)) return;
  const auto move = next_master_move(placements_of(state, known), schedule.excluded_machines(now));
  if (!move) return schedule.note_no_move(now);
  schedule.note_move(*move, now);
  log::info("balancing-masters", "the master of ", move->broker, " moves to replica ",
            move->successor, " on ", move->machine, ", which has fewer masters");
  const auto& current = state.agreed.find(move->broker)->reign;
  self->send(state.members.at({move->broker, current.master}).keeper,
             hand_over{current.epoch, move->successor});
}

void read_placement(controller_pointer self, const controller_state::member_key& replica,
                    const std::shared_ptr<settings_by_replica>& known, const countdown& open) {
  const auto address = self->state.members.at(replica).report.address;
  const auto fail = [=](const caf::error& why) {
    open.finish(make_error(errc::service_not_available, address + ": " + sentence(why)));
  };
  const auto keep = [=](const broker_settings& values) {
    (*known)[replica] = {machine_of_replica(values, address), drain_target_in(values)};
    open.finish();
  };
  make_request(self, self->state.parts->connector, settings_request_limit, connect_broker{address})
    .then(
      [=](const broker_link& link) {
        make_request(self, link.handle, settings_request_limit, get_settings{}).then(keep, fail);
      },
      fail);
}

/// All running replicas must respond: counts that miss a master could undo earlier moves.
void read_placements(controller_pointer self) {
  std::vector<controller_state::member_key> running;
  for (const auto& [broker, view] : self->state.balance.schedule.observed())
    for (const auto& [id, replica] : view.replicas)
      if (!replica.process.empty()) running.emplace_back(broker, id);
  const auto known = std::make_shared<settings_by_replica>();
  const auto finish = [=, term = self->state.led_term](const caf::error& why) {
    if (self->state.led_term != term) return;
    auto& balance = self->state.balance;
    balance.is_reading = false;
    const bool had_failed = std::exchange(balance.has_failed, static_cast<bool>(why));
    if (!why) return move_one_master(self, *known);
    balance.schedule.note_no_move(self->clock().now());
    if (!had_failed)
      log::warn("balancing-blocked", "no master is moved until the controller can read the ",
                "settings of the replica at ", sentence(why));
  };
  self->state.balance.is_reading = true;
  const countdown open{running.size(), finish};
  for (const auto& replica : running)
    read_placement(self, replica, known, open);
}

} // namespace

bool is_balancing(const controller_state& state) {
  return state.config.balance_masters && state.led_term != 0 && state.agreed.all().size() > 1;
}

caf::result<reign> pin(controller_pointer self, const reign& current) {
  auto& state = self->state;
  if (!is_balancing(state)) return current;
  const auto is_changing =
    make_error(errc::invalid_parameter,
               "the master of " + current.broker.value + " is changing; repeat the command");
  if (state.balance.schedule.is_moving(current.broker, self->clock().now())) return is_changing;
  state.balance.schedule.note_no_move(self->clock().now()); // the pin is not agreed on yet
  auto promise = self->make_response_promise<reign>();
  state.node->propose(write_command(pin_master{current.broker, current.epoch}),
                      [=](agreement how, const std::string& result) mutable {
                        if (how != agreement::reached)
                          promise.deliver(not_leading(self->state));
                        else if (!reign_register::was_done(result))
                          promise.deliver(caf::error{is_changing});
                        else
                          promise.deliver(current);
                      });
  return promise;
}

void balance_masters(controller_pointer self) {
  auto& state = self->state;
  if (!is_balancing(state)) return;
  const auto now = self->clock().now();
  observe_replicas(state, now);
  if (!state.balance.is_reading && state.balance.schedule.is_due(now)) read_placements(self);
}

} // namespace cafmq::controlling

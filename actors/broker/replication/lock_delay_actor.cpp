#include <algorithm>
#include <caf/actor_cast.hpp>

#include "actors/broker/protocol/lock_delay.hpp"
#include "actors/broker/replication/duty_keeper_state_actor.hpp"
#include "actors/support/request_actor.hpp"

// O3 without controllers: a replica that takes the groups over from one that it cannot ask waits
// until the locks of that one have expired.

namespace cafmq::duty_keeping {

namespace {

bool has_locked_queues(const std::vector<group_progress>& groups) {
  return std::ranges::any_of(groups, [](const group_progress& one) {
    return std::ranges::any_of(one.owners, &queue_owner::is_locked);
  });
}

/// By default, clients rely on a lock for half as long as the broker keeps it.
void set_lock_delay(pointer self, bool is_delayed) {
  auto& state = self->state;
  delay_locks delay;
  if (is_delayed) delay.time = state.config.rebalance_lock_max_live_time / 2;
  state.locks_from = self->clock().now() + delay.time;
  self->send(state.parts.host, delay);
}

} // namespace

void look_for_own_locks(pointer self) {
  make_request(self, self->state.parts.metadata_store, caf::infinite, get_all_progress{})
    .then(
      [=](const all_progress& all) { self->state.may_have_locks = has_locked_queues(all.groups); },
      [](const caf::error&) {});
}

void delay_locks_of_master(pointer self) {
  self->state.may_have_locks = true;
  set_lock_delay(self, !self->state.knows_locks);
}

void delay_locks_of_slaves(pointer self) {
  const auto& state = self->state;
  if (state.config.lock_in_strict_mode && !state.parts.identity.is_replaced) return;
  // The owners of a slave that has acted replace those here. Another may have acted before a
  // restart.
  const auto is_known = [](const acting_ended& one) {
    return one.has_acted || !has_locked_queues(one.groups);
  };
  if (state.config.enable_slave_acting_master
      && std::ranges::count_if(state.returned, is_known) < std::ssize(state.slaves))
    set_lock_delay(self, true);
}

void report_no_locks(pointer self) {
  const auto& state = self->state;
  if (state.may_have_locks && state.config.enable_slave_acting_master) return;
  const auto ignore = [](const caf::error&) {}; // the master's delay ends by itself
  make_request(self, state.parts.connector, reunion_patience, connect_broker{state.master})
    .then(
      [=](const broker_link& link) {
        make_request(self, link.handle, reunion_patience, return_groups{})
          .then([](const groups_returned&) {}, ignore);
      },
      ignore);
}

/// The report does not name its slave.
void take_lock_report(pointer self, const return_groups& returned) {
  if (returned.groups.empty() && self->state.slaves.size() == 1) set_lock_delay(self, false);
}

} // namespace cafmq::duty_keeping

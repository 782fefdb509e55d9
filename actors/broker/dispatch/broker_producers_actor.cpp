#include <caf/actor_cast.hpp>

#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_lag_actor.hpp"
#include "actors/rules/name_rules.hpp"

// A producer group has an actor while it has members, and nothing is stored of it.

namespace cafmq::front_door {

namespace {

template <class Join>
caf::result<group_joined> pass_join(pointer self, const Join& request) {
  auto& broker = self->state;
  if (auto named = check_name(request.group); !named) return named.error();
  if (!broker.groups->entries.contains(request.group)
      && broker.groups->entries.size() >= groups_max)
    return too_many(broker, "groups");
  auto& entry = broker.groups->entries[request.group];
  if (!entry.producers) {
    entry.producers = broker.parts.make_producer_group(self->system(), request.group);
    entry.producer_joins = 0;
    self->monitor(entry.producers);
    broker.groups->by_actor.emplace(entry.producers.address(), request.group);
    self->send(caf::actor_cast<typed_handle<void(report_when_empty)>>(entry.producers),
               report_when_empty{});
    update_lag_monitor(self, std::set{request.group});
  }
  ++entry.producer_joins;
  broker.groups->memberships.add(request.client, request.group, self->clock().now(),
                                 broker.config.channel_expired_timeout
                                   + broker.config.scan_not_active_channel_interval);
  return self->delegate(caf::actor_cast<typed_handle<group_joined(Join)>>(entry.producers),
                        request);
}

} // namespace

caf::result<group_joined> join_producers(pointer self, const join_producer_group& request) {
  return pass_join(self, request);
}

caf::result<group_joined> join_producers_as_user(pointer self, const join_as_user& request) {
  return pass_join(self, request);
}

caf::result<group_left> leave_producers(pointer self, const leave_producer_group& request) {
  auto found = self->state.groups->entries.find(request.group);
  if (found == self->state.groups->entries.end() || !found->second.producers) return group_left{};
  return self->delegate(found->second.producers, request);
}

void end_producer_group(pointer self, const producer_group_empty& idle) {
  auto& entries = self->state.groups->entries;
  const auto found = entries.find(idle.group);
  if (found == entries.end()) return;
  auto& entry = found->second;
  if (!entry.producers || self->current_sender() != entry.producers.address()
      || entry.producer_joins != idle.joins)
    return;
  self->demonitor(entry.producers.address());
  self->state.groups->by_actor.erase(entry.producers.address());
  self->send_exit(std::exchange(entry.producers, nullptr), caf::exit_reason::user_shutdown);
  if (!entry.consumers && !entry.is_loading && !entry.is_closed) entries.erase(found);
  update_lag_monitor(self, std::set{idle.group});
}

} // namespace cafmq::front_door

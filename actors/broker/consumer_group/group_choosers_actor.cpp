#include "actors/broker/consumer_group/group_choosers_actor.hpp"

#include "actors/broker/consumer_group/queue_assignment.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "actors/support/behavior_actor.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"
#include "messages/remoting/bodies.hpp"

namespace cafmq::consumers {

caf::result<chosen_queues> choose(pointer self, const choose_queues& wanted) {
  const auto& state = self->state;
  if (!state.queues.knows(wanted.topic))
    return make_error(errc::service_not_available, "group " + state.parts.group.value
                                                     + " does not know the queues of topic "
                                                     + wanted.topic.value + " yet");
  const auto& queues = state.queues.of(wanted.topic);
  auto mode = wanted.mode.value_or(state.default_mode);
  if (is_retry_topic(wanted.topic)) mode.pops = false;
  const auto& sets = state.machine.membership().wishes();
  // Members that pop can share a queue, so those of each subscription get all queues.
  const auto competes = [&](const client_id& client) {
    if (!sets.differ()) return true;
    return mode.pops ? sets.are_alike(client, wanted.client)
                     : sets.subscribes(client, wanted.topic) && !sets.is_covered(client);
  };
  std::vector<sharing_member> members;
  for (const auto& [client, member] : state.machine.membership().members())
    if (member.sharing.strategy == choosing_strategy && competes(client))
      members.push_back({client, {wanted.strategy}});
  return chosen_queues{assign_queues_to(wanted.client, queues, members, mode), mode.pops};
}

member_lister::requests::behavior_type member_lister::behavior() const {
  const auto list_all = [&state = state_](get_member_list) {
    if (state.listed.body) return state.listed;
    const auto& membership = state.machine.membership();
    std::vector<client_id> members;
    for (const auto& [client, member] : membership.members())
      if (!membership.wishes().is_covered(client)) members.push_back(client);
    if (!members.empty())
      state.listed.body = std::make_shared<const std::string>(remoting::members_body(members));
    return state.listed;
  };
  const auto list_host = [&state = state_](const get_host_members& request) {
    const auto& members = state.machine.membership().members();
    host_members result{.in_group = members.size()};
    for (const auto at : same_host_entries(request.client, members))
      result.running.push_back(at->first);
    return result;
  };
  return checked_behavior<requests>(list_all, list_host);
}

void tell_members_changed(pointer self) {
  auto& state = self->state;
  state.listed = {};
  const auto now = self->clock().now();
  if (!state.notifications.try_begin(now, state.machine.membership().members().size())) {
    if (const auto wait = state.notifications.take_reminder(now))
      self->delayed_send(self, *wait, rebalance{});
    return;
  }
  for (const auto& [client, member] : state.machine.membership().members())
    if (const auto process = state.processes.find(member.sender);
        state.machine.is_choosing(client) && process != state.processes.end())
      tell_session(self, process->second,
                   members_changed{state.parts.group, state.notifies_members});
}

} // namespace cafmq::consumers

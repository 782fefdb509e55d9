#include "actors/broker/consumer_group/group_choosers_actor.hpp"

#include "actors/rules/queue_allocation.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers {

caf::result<chosen_queues> choose(pointer self, const choose_queues& wanted) {
  const auto& state = self->state;
  if (!state.queues.knows(wanted.topic))
    return make_error(errc::service_not_available, "group " + state.parts.group.value
                                                     + " does not know the queues of topic "
                                                     + wanted.topic.value + " yet");
  const auto& queues = state.queues.of(wanted.topic);
  chosen_queues result;
  if (!is_retry_topic(wanted.topic)) {
    result.pops = true;
    for (const auto& queue : queues) // sorted by broker
      if (result.queues.empty() || result.queues.back().broker != queue.broker)
        result.queues.push_back({queue.topic, queue.broker, {-1}});
    return result;
  }
  std::vector<sharing_member> members;
  for (const auto& [client, member] : state.membership.members())
    if (member.sharing.strategy == choosing_strategy) members.push_back({client, {}});
  const auto owners = allocate(queues, members);
  for (std::size_t i = 0; i < queues.size(); ++i)
    if (owners[i] && members[*owners[i]].client == wanted.client)
      result.queues.push_back(queues[i]);
  return result;
}

} // namespace cafmq::consumers

#include "actors/broker/consumer_group/queue_assignment.hpp"

#include <algorithm>

#include "actors/support/expensive_checks.hpp"

namespace cafmq {

std::vector<message_queue> assign_queues_to(const client_id& client,
                                            const std::vector<message_queue>& queues,
                                            const std::vector<sharing_member>& members,
                                            const request_mode& mode) {
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::is_sorted(queues)
                         && std::ranges::is_sorted(members, {}, &sharing_member::client));
  std::vector<message_queue> result;
  if (mode.pops && (mode.shared_members <= 0 || mode.shared_members >= std::ssize(members) - 1)) {
    for (const auto& queue : queues)
      if (result.empty() || result.back().broker != queue.broker)
        result.push_back({queue.topic, queue.broker, {-1}});
    return result;
  }
  const auto member = std::ranges::find(members, client, &sharing_member::client);
  if (member == members.end() || queues.empty()) return result;
  const auto own = static_cast<std::size_t>(member - members.begin());
  if (mode.pops && members.size() > queues.size()) return {queues[own % queues.size()]};
  const auto shared = static_cast<std::size_t>(mode.pops ? mode.shared_members : 0);
  const auto owners = allocate(queues, members);
  for (std::size_t i = 0; i < queues.size(); ++i)
    if (const auto owner = owners[i];
        owner && (*owner + members.size() - own) % members.size() <= shared)
      result.push_back(queues[i]);
  return result;
}

} // namespace cafmq

#pragma once

#include <vector>

#include "actors/rules/queue_allocation.hpp"
#include "messages/group_settings.hpp"

namespace cafmq {

/// The queues of a client that leaves the choice to the broker. A queue id of -1 stands for all
/// queues of its broker. Pre: as for `allocate`.
std::vector<message_queue> assign_queues_to(const client_id& client,
                                            const std::vector<message_queue>& queues,
                                            const std::vector<sharing_member>& members,
                                            const request_mode& mode);

} // namespace cafmq

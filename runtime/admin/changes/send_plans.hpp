#pragma once

#include <optional>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

struct message_send {
  message what;
  std::optional<transaction_state> transaction{}; ///< how it ends; nullopt: it is none
};

/// Refuses a topic that does not exist, which a send might create.
planned_change plan_send(const client& connection, admin& cluster, const message_send& request);

} // namespace cafmq

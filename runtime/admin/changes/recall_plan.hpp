#pragma once

#include <string>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

/// Names an id, or a topic and a key.
struct recall_request {
  std::string id{};
  topic_name topic{}; ///< with an id, empty means any
  std::string key{};
};

/// Cancels the delivery of the messages that are scheduled now. Refusal: message_not_found.
planned_change plan_recall(admin& cluster, const recall_request& request);

} // namespace cafmq

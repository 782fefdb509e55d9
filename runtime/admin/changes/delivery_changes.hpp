#pragma once

#include <string>

#include "messages/transactions.hpp"
#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/admin/redelivery.hpp"

// Changes of single messages: dead letters, redeliveries and transactions.

namespace cafmq {

struct dead_letter_request {
  group_name group;
  administration::message_choice choice{}; ///< by default all that wait
  bool discards = false;                   ///< else they are resent
};
planned_change plan_dead_letters(admin& cluster, const dead_letter_request& request);

struct redelivery_request {
  topic_name topic;
  group_name group;
  administration::message_choice choice{}; ///< needs ids or a condition
};
planned_change plan_redelivery(admin& cluster, const redelivery_request& request);

struct resolution_request {
  std::string id;
  bool commits = false; ///< else it rolls back
};
planned_change plan_resolution(admin& cluster, const resolution_request& request);

} // namespace cafmq

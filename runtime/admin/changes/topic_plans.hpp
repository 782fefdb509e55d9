#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

struct topic_creation {
  topic_name topic;
  topic_alteration settings{};
  broker_choice where{};
  bool is_compacted = false;
};
/// It changes no topic that exists.
planned_change plan_topic_creation(admin& cluster, const topic_creation& request);

struct topic_update {
  topic_name topic;
  topic_alteration change{};
  broker_choice where{};
  unread_policy unread = unread_policy::keep;
};
/// Called while queues that are to go are still read. It waits about a second and returns nothing,
/// or returns a sentence that says why the wait ends.
using removal_wait = std::function<std::string(const std::vector<unread_messages>& unread)>;
planned_change plan_topic_update(admin& cluster, const topic_update& request,
                                 const removal_wait& wait);

struct topic_removal {
  topic_name topic;
  broker_choice where{};
};
planned_change plan_topic_deletion(admin& cluster, const topic_removal& request);

/// Who has to consume how many: `48 by billing, 12 by no group yet`.
std::string unread_by_group(const std::vector<unread_messages>& unread);

} // namespace cafmq

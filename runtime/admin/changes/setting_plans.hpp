#pragma once

#include <string>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

/// For the running replicas of `where`, or only for the one at `address`.
planned_change plan_settings(admin& cluster, change_settings wanted, const broker_choice& where,
                             const std::string& address);

} // namespace cafmq

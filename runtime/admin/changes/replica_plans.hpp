#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

// Plans for the members of a cluster: masters, absent replicas and controllers.

namespace cafmq {

struct master_choice {
  broker_name broker;
  std::int64_t member = 0;
  bool is_forced = false; ///< although it may lack messages
  std::string address{};  ///< for a forced one that no name server lists
};

planned_change plan_master_change(admin& cluster, const master_choice& wanted);

/// `address`: of the one replica; empty: all that do not run.
planned_change plan_forgetting(admin& cluster, const broker_name& broker,
                               const std::string& address);

planned_change plan_controller_change(admin& cluster, const std::vector<std::string>& added,
                                      const std::vector<std::string>& removed);

} // namespace cafmq

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/admin/user_directory.hpp"

// Plans for users and their policies. The broker checks each change first, so a plan is refused
// for the same reasons as its change.

namespace cafmq {

/// What is not named stays, or has its default in a new user.
struct user_alteration {
  std::string name;
  std::optional<std::string> password{};
  bool shows_password = false; ///< it was generated, so the result must tell it
  std::optional<bool> is_super{};
  std::optional<bool> is_enabled{};
};

struct policy_alteration {
  std::string user;
  std::string resource;
  std::vector<std::string> actions;
  std::vector<std::string> sources{};
  bool allows = true;
  bool replaces = false; ///< the other actions of the policy for this resource are removed
};

/// It can be repeated with the same password.
planned_change plan_user_creation(const user_directory& users, const user_alteration& wanted);
planned_change plan_user_update(const user_directory& users, const user_alteration& wanted);
planned_change plan_user_deletion(const user_directory& users, const std::string& name);

planned_change plan_policy(const user_directory& users, const policy_alteration& wanted);
/// `type`: Custom or Default; empty: both.
planned_change plan_policy_removal(const user_directory& users, const std::string& name,
                                   const std::string& resource, const std::string& type = {});

} // namespace cafmq

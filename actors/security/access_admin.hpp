#pragma once

#include <string>

#include "messages/access.hpp"
#include "messages/admin/users.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

// Fields of a change that CafMQ's commands add to RocketMQ's.

/// "true": nothing changes. The response's body describes the change; empty: it has no effect.
inline constexpr const char* only_checks_field = "onlyChecks";
/// "true": as `may_exist` of `administer`.
inline constexpr const char* may_exist_field = "mayExist";
/// The SHA-256 of the user's policies as `get_acl` has returned them. With other ones, the change
/// is refused.
inline constexpr const char* expected_policies_field = "expectedPolicies";

bool only_checks(const access_request& request);

access_request access_request_of(const remoting::command& request);

/// The user that a request is about; empty: none.
std::string user_named_in(const access_request& request);

/// Only super users may create, change or delete super users. Error: no_permission.
caf::error check_for_normal_user(const access_list& made, const access_request& request);

/// Does what the request says. `made` are the users that tools have made; `others` are those of a
/// file, which only its editor changes. With `may_exist`, creating a user succeeds if it exists
/// with the same password, type and status. The last enabled super user of both lists stays one.
access_answer administer(access_list& made, const access_list& others,
                         const access_request& request, bool may_exist = false);

/// The change of a user for the audit log, without its password. Null: it does not exist.
std::string user_change_text(const std::string& name, const access_user* before,
                             const access_user* after);

/// All users together. Those of the file come first.
access_list joined(const access_list& made, const access_list& others);

} // namespace cafmq::gateway

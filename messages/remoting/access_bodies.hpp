#pragma once

#include <caf/expected.hpp>
#include <string>
#include <string_view>

#include "messages/access.hpp"
#include "messages/errors.hpp"

namespace cafmq::remoting {

// Users and their policies, as the tools of RocketMQ 5 write and read them, in JSON.

// Keywords are read in any case of letters, as by Apache's broker. Passwords are never sent.

/// "User:anna" and "anna" are anna.
std::string user_of_subject(std::string_view subject);
/// For a new user. Error: invalid_parameter.
caf::error check_user_name(const std::string& name);

/// Changes `user` as the body says; what that does not name stays. Error: invalid_parameter.
caf::error read_user(std::string_view body, access_user& user);
std::string user_body(const std::string& name, const access_user& user);
/// Those whose names hold `part`.
std::string users_body(const access_list& rules, std::string_view part);

/// The policies in the body, which take the place of those for the same resources. Error:
/// invalid_parameter.
caf::error read_policies(std::string_view body, access_user& user);
/// Those for this resource and of this type; empty: for any. Error: invalid_parameter.
caf::error delete_policies(std::string_view resource, std::string_view type, access_user& user);
/// For people: "allow Pub,Sub on Topic:orders from 10.0.0.0/8".
std::string policy_text(const access_entry& entry);
std::string policies_body(const std::string& name, const access_user& user);
/// The body of a request that sets this policy.
std::string single_policy_body(const access_entry& entry);
/// A user without its password, from `user_body` and `policies_body`. Error: invalid_parameter.
caf::expected<access_user> read_listed_user(std::string_view user, std::string_view policies);
/// Of the users whose names hold `name`, those that concern resources that hold `resource`.
std::string all_policies_body(const access_list& rules, std::string_view name,
                              std::string_view resource);

/// How a broker keeps all users that tools have made, with their passwords.
std::string access_file(const access_list& rules);
/// Error: invalid_parameter.
caf::expected<access_list> read_access_file(std::string_view text);

} // namespace cafmq::remoting

#pragma once

#include <caf/expected.hpp>
#include <map>
#include <string>

namespace cafmq {

/// The users and policies of RocketMQ 5 as the text of our users.json. The arguments are the
/// entries of its databases config/users and config/acls. Error: invalid_parameter, for anything
/// that would lose its meaning; the sentence shows no password.
caf::expected<std::string> convert_apache_users(const std::map<std::string, std::string>& users,
                                                const std::map<std::string, std::string>& acls);

/// The same from the store at `root`. Errors: io_error, invalid_parameter.
caf::expected<std::string> read_apache_users(const std::string& root);

} // namespace cafmq

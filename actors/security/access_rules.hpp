#pragma once

#include <string>
#include <vector>

#include "messages/access.hpp"
#include "messages/errors.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// A request needs one of these actions on a resource, "Topic:orders".
struct access_need {
  std::string resource;
  std::uint8_t any_of = 0;

  bool operator==(const access_need&) const = default;
};

/// All that a request needs. What is changed or looked at without the name of a topic or a group
/// belongs to the cluster.
std::vector<access_need> needs_of(const remoting::command& request);

/// Whether the user may do that from there. An entry that names the resource more closely counts
/// before others, and a refusal before a permission.
bool may(const access_user& user, const access_need& need, std::uint32_t client_address);

/// Error: no_permission, when a client at this address may not ask that. It does not tell whether a
/// user exists.
caf::error check_access(const access_list& rules, const remoting::command& request,
                        std::uint32_t client_address);

/// Likewise, for a message that a client has named by its place in the log: its topic is known only
/// when it is found. `name` is the user whose signature was checked.
caf::error check_reading(const access_list& rules, std::string_view name,
                         std::uint32_t client_address, std::string_view topic);

} // namespace cafmq::gateway

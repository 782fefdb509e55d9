#pragma once

#include <string>

#include "actors/security/authorization.hpp"
#include "messages/sites.hpp"

// What `broker_port` needs to pass on a super user's `move_site`. It finds both by their argument.

namespace cafmq {

inline gateway::access_needs needs_of(const move_site&) {
  return gateway::needs_of(gateway::administer_broker{});
}

inline std::string change_text(const move_site& order) {
  return std::string{order.is_active ? "promote" : "demote"} + " this site in generation "
         + std::to_string(order.generation);
}

} // namespace cafmq

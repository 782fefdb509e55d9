#pragma once

#include <set>
#include <string>

#include "messages/capabilities.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

// CAF's handshake carries the signatures of the requests that a published actor takes.

/// The signatures that stand for a capability.
std::set<std::string> requests_of(const caf::actor_system& system, capability one);

/// The capabilities whose requests are all among these.
capability_set capabilities_in(const caf::actor_system& system,
                               const std::set<std::string>& requests);

} // namespace cafmq

#pragma once

#include <set>
#include <string>

#include "messages/capabilities.hpp"

namespace cafmq {

// CAF's handshake carries the signatures of the requests that a published actor takes.

/// The signatures that stand for these capabilities.
std::set<std::string> requests_of(capability_set capabilities);

/// The capabilities whose requests are all among these.
capability_set capabilities_in(const std::set<std::string>& requests);

} // namespace cafmq

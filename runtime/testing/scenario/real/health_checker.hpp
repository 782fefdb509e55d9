#pragma once

#include <cstdint>
#include <string>
#include <thread>

#include "runtime/testing/scenario/real/link_relay.hpp"

namespace cafmq::scenario {

/// Checks `/ready` of a name server for the relay's load balancer. The thread must end before the
/// relay.
std::jthread check_health(link_relay& relay, const std::string& node, std::uint16_t console_port,
                          bool has_two_sites);

/// The same checks as they would go over the clients' links, where a cut makes them time out.
std::jthread check_links(link_relay& relay, const std::string& node, bool has_two_sites);

} // namespace cafmq::scenario

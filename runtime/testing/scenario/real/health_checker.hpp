#pragma once

#include <cstdint>
#include <string>
#include <thread>

#include "runtime/testing/scenario/real/link_relay.hpp"

namespace cafmq::scenario {

/// Checks `/ready` of a name server for the relay's load balancer, as the haproxy.cfg of `cluster
/// init` does: every second, down after two failures, and up after two successes. With two sites, a
/// server that is down is checked more often. The thread must end before the relay.
std::jthread check_health(link_relay& relay, const std::string& node, std::uint16_t console_port,
                          bool has_two_sites);

} // namespace cafmq::scenario

#pragma once

#include <chrono>
#include <string>

#include "runtime/client/client.hpp"

namespace cafmq::program {

/// The CAF node id of the name server at `address`, if its release cannot drain its proxy. Empty:
/// it can, or it does not respond.
std::string find_old_proxy(const client& link, const std::string& address);

/// Makes upgraded replicas the masters, and has them move the producers of that proxy to others.
/// It waits up to `limit` for the last one. It reports what it cannot move, and does not fail.
void drain_old_proxy(const client& link, const std::string& node_id, std::chrono::seconds limit);

} // namespace cafmq::program

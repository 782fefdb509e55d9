#pragma once

#include <vector>

#include "config/rocketmq/context.hpp"
#include "config/settings.hpp"
#include "runtime/storage/store_inspection.hpp"

namespace cafmq {

/// Runs the steps by which the start of a node can fail, for this user on this machine, and changes
/// nothing. Each fault would stop the start. A note is a condition of the start, or a part that the
/// node would start without. Pre: `configured` has no faults.
///
/// The node may be running. It asks no other node, so it does not find a name that another broker
/// has taken.
std::vector<finding> check_start(const settings& configured,
                                 const rocketmq::store_setup& setup = {});

} // namespace cafmq

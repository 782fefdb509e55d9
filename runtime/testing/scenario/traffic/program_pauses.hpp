#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/testing/scenario/judge/disturbances.hpp"
#include "runtime/testing/scenario/judge/observed_traffic.hpp"
#include "runtime/testing/scenario/traffic/call_timeline.hpp"

namespace cafmq::scenario {

/// For each program that has sent, the longest time without an acknowledgement in which it waited
/// for one. A client that cannot connect sends no bytes. So a program that loses its connection
/// while it sends steadily counts as waiting from the time at which its next send was due. One that
/// starts during a fault counts as waiting from its first connection.
std::map<std::string, send_pause> longest_pauses(const std::vector<call_moment>& timeline,
                                                 const run_clock& clock, story_time end,
                                                 const disturbances& faults);

} // namespace cafmq::scenario

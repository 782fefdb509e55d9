#pragma once

#include <vector>

#include "actors/broker/read_messages.hpp"
#include "messages/handles.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

using group_describer_handle = typed_handle<group_description(describe_group)>;
using lane_report_handle = typed_handle<lane_report(describe_lanes)>;

/// Starts an actor that responds to one request with `draft`, plus the members, lag and counts of
/// each group in it. So the requests for those do not pass through the broker's actor.
/// `readers`: one for each group of the draft. The actor ends with its last handle.
lane_report_handle spawn_lane_report(caf::actor_system& system, lane_report draft,
                                     const group_describer_handle& lag_monitor,
                                     std::vector<group_reader_handle> readers);

} // namespace cafmq

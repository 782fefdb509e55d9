#pragma once

#include <memory>

#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/shared/published_lanes.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

using lane_report_handle = typed_handle<lane_report(describe_lanes)>;

/// Starts an actor that responds to one request with `draft`, plus a row for each group. So the
/// rows cost the broker's main loop nothing. The actor then exits.
lane_report_handle spawn_lane_report(caf::actor_system& system, lane_report draft,
                                     const lag_monitor_handle& lag_monitor,
                                     std::shared_ptr<const published_lanes> lanes);

} // namespace cafmq

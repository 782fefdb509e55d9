#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/admin.hpp"
#include "messages/group_flow.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Response: `lane_report`.
struct describe_lanes {
  group_name group; ///< a parent or one of its lanes; empty: all
};
CAFMQ_WIRE(describe_lanes)

struct lane_status {
  group_name parent;
  group_name group;
  lane_state state = lane_state::parent;
  std::string filter{};
  std::int32_t percent = 0;
  std::int64_t absence_ms = 0;
  std::int32_t members = 0;
  std::int64_t lag = 0;
  message_counts delivered{};
  message_counts failed{};
  std::int64_t handed_over = 0; ///< by this process
  std::string problem{};
};
CAFMQ_WIRE(lane_status)

struct lane_report {
  std::vector<lane_status> groups; ///< each parent is followed by its lanes
  std::int64_t rate_limit = 0;     ///< of the group that was named; 0: none
};
CAFMQ_WIRE(lane_report)

} // namespace cafmq

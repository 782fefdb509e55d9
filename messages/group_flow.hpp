#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// Lanes and rate limits of consumer groups. Both are set as attributes of a group.

inline constexpr const char* lane_parent_attribute = "lane.parent";
inline constexpr const char* lane_filter_attribute = "lane.filter";
inline constexpr const char* lane_percent_attribute = "lane.percent";
inline constexpr const char* lane_absence_attribute = "lane.absence.ms";
inline constexpr const char* lane_closed_attribute = "lane.closed";
inline constexpr const char* rate_limit_attribute = "rate.limit";

/// Of two brokers' states of a lane, the greater one is shown.
enum class lane_state : std::uint8_t {
  parent,
  open,
  closed,
  absent,       ///< it has no consumers, so its parent gets its messages
  handing_over, ///< its unfinished messages are being moved to its parent
};

/// A broker to another one, with which it shares the group's rate limit. Response: `group_demand`.
struct get_group_demand {
  group_name group;
};
CAFMQ_WIRE(get_group_demand)

struct group_demand {
  std::int64_t per_second = 0; ///< the whole limit, if requests are waiting
};
CAFMQ_WIRE(group_demand)

} // namespace cafmq

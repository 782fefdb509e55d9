#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/groups.hpp"

namespace cafmq {

/// As `update_group`, with settings that it cannot carry. Release 1.0 does not know it, so tools
/// send it only if an operator names one of these.
struct configure_group {
  group_name group;
  std::int32_t retry_times_max = -1; ///< below 0: stays; likewise the next two
  std::int32_t consume_enable = -1;
  std::int32_t consume_orderly = -1;
  std::map<std::string, std::string> attributes{}; ///< an empty value removes one
};
CAFMQ_INSPECT(configure_group, group, retry_times_max, consume_enable, consume_orderly, attributes)

} // namespace cafmq

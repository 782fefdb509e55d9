#pragma once

#include <vector>

#include "messages/admin/group_summary.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `group_list`, every producer and consumer group the broker knows. `fresh` as above.
struct list_groups {
  bool fresh = false;
};
CAFMQ_WIRE(list_groups)

struct group_list {
  std::vector<group_summary> groups;
};
CAFMQ_WIRE(group_list)

} // namespace cafmq

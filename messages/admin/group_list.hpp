#pragma once

#include <vector>

#include "messages/admin.hpp"
#include "messages/admin/group_summary.hpp"

namespace cafmq {

/// Answer: `group_list`, every producer and consumer group the broker knows. `fresh` as above.
struct list_groups {
  bool fresh = false;
};
CAFMQ_INSPECT(list_groups, fresh)

struct group_list {
  std::vector<group_summary> groups;
};
CAFMQ_INSPECT(group_list, groups)

} // namespace cafmq

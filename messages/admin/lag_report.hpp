#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/admin/group_description.hpp"
#include "messages/lag.hpp"
#include "messages/wire.hpp"

namespace cafmq {

inline const lag_details& details_of(const lag_details_table& all, const group_summary& group) {
  static const lag_details none{};
  const auto found = group.consumers ? all.find(group.group) : all.end();
  return found == all.end() ? none : found->second;
}

/// Response: `encoded_lag_report`. Error: group_not_exist.
struct get_lag {
  group_name group;   ///< empty: the summaries of all groups, also of producers
  bool fresh = false; ///< as in `get_group_summary`
};
CAFMQ_WIRE(get_lag)

struct reported_group {
  group_description group;
  lag_details details{};
};
CAFMQ_WIRE(reported_group)

struct lag_report {
  std::vector<reported_group> groups;
};
CAFMQ_WIRE(lag_report)

/// A `lag_report` after `encode_native`, so that the broker's main loop only copies bytes.
struct encoded_lag_report {
  std::string bytes;
};
CAFMQ_WIRE(encoded_lag_report)

/// Deletes a group's offsets and unacknowledged pops in one topic. Response: `offsets_committed`.
/// Errors: group_not_exist; no_permission while a member subscribes to the topic.
struct remove_group_topic {
  group_name group;
  topic_name topic;
};
CAFMQ_WIRE(remove_group_topic)

} // namespace cafmq

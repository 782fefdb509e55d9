#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "actors/rules/read_policy.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

// What a broker asks of its own groups and queues, to keep an order between them.

namespace cafmq {

/// Response: `unfinished_messages`, after the group has passed its progress to the metadata store.
struct get_unfinished {
  group_name group;
  topic_name topic;
  std::vector<std::int64_t> ends; ///< by queue id: only messages before these count
};

/// To the group of a lane, every second.
struct prepare_lane {
  std::vector<queue_position> starts;   ///< for the queues in which it has no offset
  std::vector<queue_position> replayed; ///< the parent has consumed its messages before these
  std::set<topic_name> handed_over;     ///< its members lose their queues of these topics
};

/// To a queue: the waiting pulls of these groups get an empty response.
struct end_waiting_pulls {
  std::set<group_name> groups; ///< empty: all

  bool ends(const local_pull& pull) const { return groups.empty() || groups.contains(pull.group); }
};

/// The members of a closed lane have this long to finish what they have received.
inline constexpr std::chrono::seconds handover_grace{15};
/// `local_pop::attempt` of a handover.
inline constexpr std::uint32_t handover_attempt = UINT32_MAX;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_unfinished)
CAFMQ_LOCAL_MESSAGE(cafmq::unfinished_messages)
CAFMQ_LOCAL_MESSAGE(cafmq::prepare_lane)
CAFMQ_LOCAL_MESSAGE(cafmq::end_waiting_pulls)

#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "messages/handles.hpp"
#include "messages/message_carrier.hpp"

// What a broker asks of its own groups and queues, to keep an order between them.

namespace cafmq {

/// Response: `unfinished_messages`, after the group has passed its progress to the metadata store.
struct get_unfinished {
  group_name group;
  topic_name topic;
  std::vector<std::int64_t> ends; ///< by queue id: only messages before these count
};

struct unfinished_messages {
  /// Each one takes memory in every queue that waits for it.
  static constexpr std::size_t message_groups_max = 5'000;

  bool may_be_any = false;                  ///< their message groups are unknown
  std::set<std::uint32_t> message_groups{}; ///< as in `open_message::order`

  bool empty() const { return !may_be_any && message_groups.empty(); }
  void add(unfinished_messages more) {
    message_groups.merge(more.message_groups);
    may_be_any = may_be_any || more.may_be_any || message_groups.size() > message_groups_max;
    if (may_be_any) message_groups.clear();
  }
};

/// To the group of a lane, every second.
struct prepare_lane {
  std::vector<queue_position> starts;   ///< for the queues in which it has no offset
  std::vector<queue_position> replayed; ///< the parent has consumed its messages before these
  std::set<topic_name> handed_over;     ///< its members lose their queues of these topics
};

/// To a queue: the waiting pulls of these groups get an empty response.
struct end_waiting_pulls {
  std::set<group_name> groups;
};

/// The members of a closed lane have this long to finish what they have received.
inline constexpr std::chrono::seconds handover_grace{15};
/// `pop_messages::attempt` of a handover.
inline constexpr std::uint32_t handover_attempt = UINT32_MAX;

using ordered_group_handle = typed_handle<unfinished_messages(get_unfinished), void(prepare_lane)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_unfinished)
CAFMQ_LOCAL_MESSAGE(cafmq::unfinished_messages)
CAFMQ_LOCAL_MESSAGE(cafmq::prepare_lane)
CAFMQ_LOCAL_MESSAGE(cafmq::end_waiting_pulls)

#pragma once

#include <memory>
#include <vector>

#include "actors/broker/protocol/group_handles.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/rules/read_policy.hpp"
#include "actors/rules/reset_history.hpp"
#include "messages/handles/groups.hpp"
#include "messages/lite.hpp"
#include "messages/message_carrier.hpp"

// The broker decides how a group may read, and others do the reading (decision 0035).

namespace cafmq {

struct member_selection;

struct read_grant {
  read_policy policy;
  read_lease lease;
  message_queue_handle queue{};  ///< null for a pop
  consumer_group_handle group{}; ///< if the policy `asks_group`
};
using grant_pointer = std::shared_ptr<const read_grant>;

// To the broker.

/// A group wants to read a queue for pops. Response: `read_granted`. Errors: as for the pull.
struct get_read_grant {
  local_pull pull;
};
struct read_granted {
  grant_pointer grant;
};

/// Response: `unfinished_messages`, of those that the group has to wait for.
struct check_barrier {
  group_name group;
  local_queue queue;
  read_barrier barrier;
  bool asks_all = false; ///< the group's offsets do not show whether it has passed the barrier
  client_id member{};    ///< as in `get_layout`
};

/// A reader tells its part of a rate limit that it needs. Response: `other_demands`.
struct exchange_demands {
  group_name group;
  std::int64_t per_second = 0;
};
struct other_demands {
  std::vector<std::int64_t> per_second; ///< of the other brokers that respond
};

/// A group tells of its starts and resets, as for `add_jump`.
struct group_jumped {
  group_name group;
  std::vector<offset_jump> jumps;
};

/// A member has claimed a queue of a topic that its group does not subscribe to. Claims do not pass
/// the broker.
struct unlisted_topic_claimed {
  group_name group;
};

/// As `observed_consumers::selections`. Response: `metadata_saved`, as soon as reads obey them.
struct store_selections {
  group_name group;
  std::vector<subscription> selections;
  /// Another broker has them. They count as inherited, since their members may not have come yet.
  bool is_from_peer = false;
  /// Without selections, what all members subscribe to. It replaces them in the same write.
  std::vector<subscription> common{};
};

// To a group, about members that subscribe to different messages.

/// Response: `pull_selection`.
struct select_for_pull {
  client_id client;
  topic_name topic;
  message_filter filter;
};
struct pull_selection {
  std::shared_ptr<const member_selection> selection; ///< null: the pull is served as it is
};

/// A pull has ended before a message that is for another member.
struct pull_stopped {
  client_id client;
  queue_position position;
  std::string properties;
};

/// Its first message, if members may come from a previous master: `subscription_sets::inherit`.
struct inherit_subscriptions {
  std::vector<subscription> subscriptions;
  bool differed = false;
};
/// A reminder from the group itself.
struct expire_subscriptions {};

// To the reader of a group.

/// The response goes to the consumer.
template <class Request>
struct granted {
  Request request;
  grant_pointer grant;
  consumer_group_handle group{}; ///< serves a pop
};

/// Also to the group: its waiting requests get an empty response, and their consumers ask again.
struct read_policy_changed {};

class published_lanes;
/// Where a new reader counts the messages of requests whose policy `is_counted`.
struct count_deliveries {
  std::shared_ptr<published_lanes> lanes;
};

using group_reader_handle =
  typed_handle<pulled_messages(granted<local_pull>), popped_messages(granted<local_pop>),
               popped_lite(granted<local_lite_pop>), void(read_policy_changed),
               void(count_deliveries)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_read_grant)
CAFMQ_LOCAL_MESSAGE(cafmq::read_granted)
CAFMQ_LOCAL_MESSAGE(cafmq::check_barrier)
CAFMQ_LOCAL_MESSAGE(cafmq::group_jumped)
CAFMQ_LOCAL_MESSAGE(cafmq::unlisted_topic_claimed)
CAFMQ_LOCAL_MESSAGE(cafmq::store_selections)
CAFMQ_LOCAL_MESSAGE(cafmq::select_for_pull)
CAFMQ_LOCAL_MESSAGE(cafmq::pull_selection)
CAFMQ_LOCAL_MESSAGE(cafmq::pull_stopped)
CAFMQ_LOCAL_MESSAGE(cafmq::inherit_subscriptions)
CAFMQ_LOCAL_MESSAGE(cafmq::expire_subscriptions)
CAFMQ_LOCAL_MESSAGE(cafmq::exchange_demands)
CAFMQ_LOCAL_MESSAGE(cafmq::other_demands)
CAFMQ_LOCAL_MESSAGE(cafmq::granted<cafmq::local_pull>)
CAFMQ_LOCAL_MESSAGE(cafmq::granted<cafmq::local_pop>)
CAFMQ_LOCAL_MESSAGE(cafmq::granted<cafmq::local_lite_pop>)
CAFMQ_LOCAL_MESSAGE(cafmq::read_policy_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::count_deliveries)

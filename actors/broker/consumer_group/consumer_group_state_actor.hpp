#pragma once

#include <caf/actor_addr.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "actors/broker/consumer_group/broadcast_readers.hpp"
#include "actors/broker/consumer_group/cluster_queues.hpp"
#include "actors/broker/consumer_group/commit_round.hpp"
#include "actors/broker/consumer_group/consumer_group_actor.hpp"
#include "actors/broker/consumer_group/former_owners.hpp"
#include "actors/broker/consumer_group/group_membership.hpp"
#include "actors/broker/consumer_group/lite_queue.hpp"
#include "actors/broker/consumer_group/lite_subscriptions.hpp"
#include "actors/broker/consumer_group/offset_table.hpp"
#include "actors/broker/consumer_group/ownership_table.hpp"
#include "actors/broker/consumer_group/popped_queue.hpp"
#include "actors/broker/consumer_group/progress_table.hpp"
#include "actors/broker/consumer_group/unsaved_pops.hpp"
#include "actors/broker/group_messages.hpp"
#include "actors/broker/read_messages.hpp"
#include "actors/support/rate_meter.hpp"
#include "messages/choosing_members.hpp"
#include "messages/message_carrier.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::consumers {

// Reminders to itself.
struct expire_silent {};    ///< look for silent members
struct rebalance {};        ///< share out anew; behind all that waits in the mailbox now
struct take_overdue {};     ///< some queue is not released in time
struct save_changes {};     ///< offsets to the metadata store
struct end_commit_round {}; ///< who looks at the group has waited long enough
struct save_popped_soon {}; ///< what is popped, to the metadata store
struct end_last_pops {      ///< of a member that has died, whose end can overtake them
  client_id client;
};
struct look_at_popped { ///< some deliveries in this topic, or waits for messages, are over
  topic_name topic;
  caf::actor_clock::time_point at;
};

} // namespace cafmq::consumers

CAFMQ_LOCAL_MESSAGE(cafmq::consumers::expire_silent)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::rebalance)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::take_overdue)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::save_changes)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::end_commit_round)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::save_popped_soon)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::look_at_popped)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::end_last_pops)

namespace cafmq::consumers {

using inbox =
  extended_handle<consumer_group_handle, void(expire_silent), void(rebalance), void(take_overdue),
                  void(save_changes), void(end_commit_round), void(save_popped_soon),
                  void(look_at_popped), void(end_last_pops), queue_claimed(claim_queue),
                  chosen_queues(choose_queues), lite_topics_synced(sync_lite_topics),
                  popped_lite(pop_lite), unfinished_messages(get_unfinished), void(prepare_lane),
                  void(member_forwarded), void(read_policy_changed),
                  popped_settled(reclaim_popped)>;

/// An operator waits until the group has been moved in these queues.
struct group_reset {
  std::set<local_queue> open;
  caf::typed_response_promise<offsets_committed> promise;
};

/// Of a lite group, as of its last request.
struct lite_state {
  topic_name topic;   ///< the parent; empty: the group's last pop was an ordinary one
  topic_name retries; ///< the group's retry topic, which has its resent dead letters
  std::int32_t retry_queues = 0;
  std::chrono::milliseconds expiration{0};
  lite_subscriptions subscriptions;
};

/// Queues whose messages are popped, and who waits for some.
struct popped_state {
  enum class reading : std::uint8_t { nothing, what_is_there, news };

  struct one_queue {
    std::variant<popped_queue, lite_queue> kind;
    std::uint64_t number = 0; ///< another one each time that popping begins
    reading reads = reading::nothing;
    bool is_reading_again = false;
    bool is_changed = false;     ///< since the last `commit_pops`
    std::uint64_t empty_for = 0; ///< there was nothing new when this pop came
    /// The broker does not let reads wait for news (longPollingEnable): the next one is then.
    popped_queue::time_point rests_until{};
    unsaved_pops unsaved{};

    delivery_queue& content() {
      return std::visit([](auto& one) -> delivery_queue& { return one; }, kind);
    }
    const delivery_queue& content() const {
      return std::visit([](const auto& one) -> const delivery_queue& { return one; }, kind);
    }
    /// One of these two is null.
    const popped_queue* whole() const { return std::get_if<popped_queue>(&kind); }
    lite_queue* lite() { return std::get_if<lite_queue>(&kind); }
  };
  struct waiting_pop {
    using lite_promise = caf::typed_response_promise<popped_lite>;
    pop_messages wanted;
    std::variant<caf::typed_response_promise<popped_messages>, lite_promise> promise;
    popped_queue::time_point until{};
    std::uint64_t number = 0;

    bool is_lite() const { return std::holds_alternative<lite_promise>(promise); }
    void respond(popped_messages messages = {});
    void refuse(const caf::error& why);
  };

  lite_state lite;
  std::map<local_queue, one_queue> queues;
  std::map<local_queue, std::set<queue_offset>> finished_early; ///< in closed queues
  /// The oldest first.
  std::map<topic_name, std::deque<waiting_pop>> waiting;
  std::map<topic_name, message_filter> filters; ///< the last member to ask says them
  std::map<topic_name, popped_queue::time_point> reminders;
  std::uint64_t last_number = 0;
  std::size_t turn = 0; ///< which queue comes first
  popped_queue::time_point last_pop{};
  wall_time_ms last_since = 0; ///< as in `pop_progress`
  bool is_unsaved = false;
  bool is_save_due = false;
  bool has_successor = false; ///< with controllers: the next master may be unable to log its pops
  std::chrono::milliseconds retention{0}; ///< fileReservedTime
  std::shared_ptr<void> read_ahead;       ///< its charge
  rate_meter redelivered;
};

/// The inside of a consumer group actor. consumer_group_actor.cpp has members, queues and offsets,
/// group_pops_actor.cpp messages that are given out one by one, group_views_actor.cpp what is shown
/// of all that, group_resets_actor.cpp what operators change, group_lite_actor.cpp lite topics.
struct consumer_group_state {
  static inline const char* name = "consumer_group";

  consumer_group_parts parts;
  broker_name broker;
  std::chrono::milliseconds heartbeat{0}; ///< what members are asked for
  std::chrono::milliseconds lock_time{0}; ///< rebalanceLockMaxLiveTime
  request_mode default_mode;
  bool notifies_members = true; ///< as the settings were at the last heartbeat
  group_membership membership;
  cluster_queues queues;
  ownership_table owners;
  former_owners former;
  std::vector<queue_owner> saved_owners; ///< as the metadata store knows them
  bool is_deserted = false;    ///< its last members did not say goodbye: they may still be at work
  std::set<client_id> resumed; ///< since a lossy takeover: they go on at the stored offsets
  broadcast_readers resumed_readers; ///< the same for broadcasting members
  broadcast_readers restarted;       ///< they have begun in a recreated topic; saved as its owners
  offset_table offsets;
  progress_table progress;
  /// Who joined members, monitored while one of them is in, or was replaced and still lives.
  std::map<caf::actor_addr, group_membership::process> tickets;
  std::map<group_membership::process, group_member_handle> processes;
  std::set<group_membership::process> forwarded; ///< have sent `member_forwarded`
  group_membership::process next_ticket = 1;
  bool is_rebalance_due = false; ///< a reminder is under way; likewise the next two
  bool is_save_due = false;
  caf::actor_clock::time_point unsaved_since{};
  std::optional<ownership_table::time_point> overdue_check;
  std::map<local_queue, queue_offset> resets; ///< where to go on, once the queue is free
  std::list<group_reset> waiting_resets;
  std::list<group_reset> unconfirmed_resets;    ///< the log is asked for them
  std::set<local_queue> reset_queues;           ///< all that an operator has moved
  std::set<local_queue> unowned_resets;         ///< those that nobody has had since
  std::optional<wall_time_ms> resets_inherited; ///< when it took some over from a former master
  std::set<client_id> joined_since_reset;
  /// The last commit in a reset queue, if it came from a connection that has not joined.
  struct early_commit {
    caf::actor_addr sender;
    queue_position replaced;
    queue_offset offset;
  };
  std::map<local_queue, early_commit> early_commits;
  std::vector<skipped_range> skipped; ///< that the broker does not know yet
  popped_state pops;
  std::map<std::pair<local_queue, pull_purpose>, grant_pointer> grants; ///< for the reads of pops
  /// Of a lane: the topics whose messages the broker takes for the parent, and since when.
  std::map<topic_name, caf::actor_clock::time_point> handed_over;
  commit_round round;
  /// Those who look at the group, and wait for the members' commits.
  std::vector<std::function<void(const group_description&)>> onlookers;
};

using pointer = inbox::stateful_pointer<consumer_group_state>;

/// Whether the log still holds an earlier topic of this name.
inline bool was_deleted(const consumer_group_state& state, const topic_name& topic) {
  return state.parts.was_deleted && state.parts.was_deleted(topic);
}

inline queue_offset first_local(const consumer_group_state& state, const local_queue& queue) {
  const auto min = state.parts.bounds(queue).min;
  return min.value <= 0 && state.parts.first_local ? state.parts.first_local(queue) : min;
}

inline std::int64_t log_epoch_of(const consumer_group_state& state) {
  return state.parts.past.epoch ? state.parts.past.epoch() : 0;
}

void schedule_rebalance(pointer self);
/// Whenever a queue may have another owner than before, or may be locked.
void tell(pointer self, const ownership_table::news& news);

} // namespace cafmq::consumers

#pragma once

#include <caf/actor_addr.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "actors/broker/consumer_group/cluster_queues.hpp"
#include "actors/broker/consumer_group/commit_round.hpp"
#include "actors/broker/consumer_group/consumer_group_actor.hpp"
#include "actors/broker/consumer_group/lite_queue.hpp"
#include "actors/broker/consumer_group/lite_subscriptions.hpp"
#include "actors/broker/consumer_group/popped_queue.hpp"
#include "actors/broker/consumer_group/progress_machine.hpp"
#include "actors/broker/consumer_group/progress_table.hpp"
#include "actors/broker/consumer_group/round_limit.hpp"
#include "actors/broker/consumer_group/unsaved_pops.hpp"
#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/support/rate_meter.hpp"
#include "messages/choosing_members.hpp"
#include "messages/member_list.hpp"
#include "messages/message_carrier.hpp"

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
struct confirm_again { ///< too few replicas had these grants
  std::uint64_t waiter = 0;
  progress_machine::grant_number grants = 0;
  caf::actor_clock::time_point since{};
};
struct end_grant_wait { ///< the client is about to time out
  std::uint64_t waiter = 0;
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
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::confirm_again)
CAFMQ_LOCAL_MESSAGE(cafmq::consumers::end_grant_wait)

namespace cafmq::consumers {

using inbox =
  extended_handle<consumer_group_handle, queue_claimed(claim_queue), chosen_queues(choose_queues),
                  member_list(get_member_list), void(member_forwarded), void(expire_silent),
                  void(rebalance), void(take_overdue), void(save_changes), void(end_commit_round),
                  void(save_popped_soon), void(look_at_popped), void(end_last_pops),
                  void(confirm_again), void(end_grant_wait)>;

using log_waiter = std::function<void(const caf::error&)>;

/// Requests that have no response yet.
struct waiting_requests {
  std::map<reset_table::ticket, log_waiter> for_reset;
  std::map<std::uint64_t, log_waiter> for_log;
  std::uint64_t last_number = 0;
  bool has_rebalance = false; ///< one of `for_log` runs the allocation again
};

/// Of a lite group, as of its last request.
struct lite_state {
  topic_name topic;   ///< the parent; empty: the group's last pop was an ordinary one
  topic_name retries; ///< the group's retry topic, which has its resent dead letters
  std::int32_t retry_queues = 0;
  std::chrono::milliseconds expiration{0};
  std::vector<lite_barriers::offsets> barriers; ///< by queue id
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
    /// The last read did not wait for news (longPollingEnable, or a hold): the next one is then.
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
    local_pop wanted;
    std::variant<caf::typed_response_promise<popped_messages>, lite_promise> promise;
    popped_queue::time_point until{};
    std::uint64_t number = 0;
    std::shared_ptr<const member_selection> selection{}; ///< null: it takes all that is read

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
  /// Apply in addition, in topics where the members' filters differ.
  std::map<topic_name, std::shared_ptr<const record_selector>> selectors;
  std::map<topic_name, popped_queue::time_point> reminders;
  /// Of `waiting`: a message waits there for a prefetching consumer with an empty cache.
  std::set<topic_name> with_singles;
  /// What pulls must not get again, in closed queues. `parts.finished` has weak pointers to them.
  std::map<local_queue, std::shared_ptr<const finished_pops::entry>> finished;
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
  wall_time_ms skipped = 0; ///< of `parts.skipped`, as far as invisible times have followed it
};

/// The inside of a consumer group actor. Its `machine` has members, queues and offsets,
/// group_pops_actor.cpp messages that are given out one by one, group_views_actor.cpp what is shown
/// of all that, group_resets_actor.cpp what operators change, group_lite_actor.cpp lite topics.
struct consumer_group_state {
  static inline const char* name = "consumer_group";

  consumer_group_parts parts;
  broker_name broker;
  std::chrono::milliseconds heartbeat{0}; ///< what members are asked for
  request_mode default_mode;
  bool notifies_members = true; ///< as the settings were at the last heartbeat
  bool locks_strictly = false;  ///< lockInStrictMode
  progress_machine machine;
  cluster_queues queues;
  progress_table progress;
  /// Who joined members, monitored while one of them is in, or was replaced and still lives.
  std::map<caf::actor_addr, group_membership::process> tickets;
  std::map<group_membership::process, group_member_handle> processes;
  group_membership::process next_ticket = 1;
  bool has_unlisted_topic = false; ///< the broker was told of it
  bool is_rebalance_due = false;   ///< a reminder is under way; likewise the next two
  bool is_save_due = false;
  caf::actor_clock::time_point unsaved_since{};
  std::optional<ownership_table::time_point> overdue_check;
  waiting_requests waiters;
  popped_state pops;
  std::map<std::pair<local_queue, pull_purpose>, grant_pointer> grants; ///< for the reads of pops
  round_limit rebalances;
  round_limit notifications; ///< of the members that choose their queues
  member_list listed;        ///< empty: nobody has asked since the last change
  commit_round round;
  /// Those who look at the group, and wait for the members' commits.
  std::vector<std::function<void(const group_publication&)>> onlookers;
};

using pointer = inbox::stateful_pointer<consumer_group_state>;

inline std::int64_t log_epoch_of(const consumer_group_state& state) {
  return state.parts.past.epoch ? state.parts.past.epoch() : 0;
}

void schedule_rebalance(pointer self);
/// Sees to it that overdue queues are taken in time.
void watch_deadline(pointer self);
/// Follows each event of the machine.
void apply_effects(pointer self);

} // namespace cafmq::consumers

#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/context/cluster_lookup_actor.hpp"
#include "actors/broker/drain/drain_actor.hpp"
#include "actors/broker/drain/key_mover.hpp"
#include "actors/broker/protocol/job_messages.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/drain_rules.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/local_reads.hpp"
#include "messages/message_carrier.hpp"

// The inside of the draining actor. It works in rounds, one request after another; an error ends
// the round. drain_actor.cpp has the phases, drain_target_actor.cpp prepares the target,
// drain_timers_actor.cpp passes timers on, drain_groups_actor.cpp finds the groups of the cluster,
// and drain_backlog_actor.cpp moves and counts what is left.

namespace cafmq::draining {

/// Reminders to itself.
struct next_round {};
struct check_replication {};
struct check_move {};

/// The target's master has stored it, and no slave is known to have it.
struct unreplicated_move {
  broker_handle master;
  std::int64_t epoch = 0;
  caf::actor_clock::time_point deadline;
  std::function<void(const caf::error&)> then;
  std::optional<log_position> end{}; ///< of that log, as first reported after the receipt
};

using inbox = extended_handle<drain_handle, void(next_round), void(check_replication),
                              void(check_move), void(posted_task)>;

struct drain_state {
  static inline const char* name = "drain";

  broker_config config;
  drain_scope scope = drain_scope::everything;
  local_broker_handle host;
  connector_handle connector;
  drain_sources sources;
  key_mover keys;
  broker_handle target;    ///< null: not found yet, or it does not store safely
  std::string target_name; ///< `drain_to`, or the broker that this is drained into
  /// The drained brokers between this one and `target`. They may have taken a timer before.
  std::vector<broker_handle> former_targets;
  // Of `drain_scope::rest_of_move`.
  bool keeps_timers = false; ///< the target is drained into this broker, or stays unavailable
  caf::timespan blocked_for{0};
  bool target_has_slaves = false;
  std::int64_t target_epoch = 0;
  std::vector<unreplicated_move> unreplicated;
  bool is_checking_replication = false;
  std::map<std::uint64_t, caf::typed_response_promise<send_receipt>>
    moves; ///< of timers, in flight
  std::uint64_t last_move = 0;
  caf::actor_addr moving_to; ///< it is monitored
  link_cache links;
  cluster_info cluster;
  cluster_readers readers;
  std::string unknown_readers; ///< why `readers` may lack groups; empty: it has all
  // Done once for each master of the target, so that an operator can still delete them.
  std::set<topic_name> copied_topics;
  std::set<group_name> copied_groups;
  broker_handle prepared;
  std::set<std::pair<group_name, topic_name>>
    started; ///< these have offsets here and at the target
  drain_status status;
  std::string refusal; ///< why the target has refused timers since the last round
  caf::actor_clock::time_point grace_end{};
};

using pointer = inbox::stateful_pointer<drain_state>;
using step = std::function<void()>;

inline constexpr std::chrono::seconds request_limit{10};

/// Reports the status, and begins the next round after a rest. `problem`: empty if there is none.
void end_round(pointer self, std::string problem = {});

template <class Handle, class Request, class Then>
void ask(pointer self, const Handle& to, Request request, Then then) {
  make_request(self, to, request_limit, std::move(request))
    .then(std::move(then), [self](const caf::error& why) { end_round(self, sentence(why)); });
}

/// Calls `visit(item, next)` for one item after another, and then `done`.
template <class Item, class Visit>
void in_turn(std::vector<Item> items, Visit visit, step done) {
  struct course {
    std::vector<Item> items;
    Visit visit;
    step done;

    static void go_on(const std::shared_ptr<course>& all, std::size_t at) {
      if (at == all->items.size()) return all->done();
      all->visit(all->items[at], step{[all, at] { go_on(all, at + 1); }});
    }
  };
  course::go_on(
    std::make_shared<course>(course{std::move(items), std::move(visit), std::move(done)}), 0);
}

inline broker_handle operations_of_target(const drain_state& state) { return state.target; }

/// Has the target store a message, also on a slave if it has slaves.
void move_to_target(pointer self, adopt_messages moved,
                    const std::function<void(const caf::error&)>& then,
                    std::optional<std::chrono::seconds> limit = request_limit);
/// Who delivers timers repeats the request after any error but a final one, which would drop them.
caf::result<send_receipt> pass_on(pointer self, const deliver_due& timer);
/// After the drain has ended, the broker's own timers must not wait for a lost target for ever.
void watch_rest_of_move(pointer self);
/// Their senders repeat them.
void abandon_moves(drain_state& state);

/// Ends the move when a slave has it. An ASYNC_MASTER sends its receipt earlier.
void await_replication(pointer self, unreplicated_move stored);
void ask_for_replication(pointer self);

/// Links to the target's present master, if that stores safely.
void find_target(pointer self, const step& then);
/// Gives it the topics and groups that it lacks.
void prepare_target(pointer self, const step& then);
/// The groups of a broker, each with its topics.
/// The broker's own groups, with the upper bound of their lag in each topic.
void list_upper_bounds(pointer self, const std::function<void(const group_list&)>& then);
/// Asks all masters of the cluster for their groups.
void find_readers(pointer self, const step& then);
/// Gives each offline group an offset in all queues of its topics, here and at the target.
void start_offline_groups(pointer self, const topic_configs& own, const topic_configs& theirs,
                          const step& then);
local_pull pull_of(const local_queue& queue, queue_offset from);
/// With a broker's name: the attribute of the target's topic that says how far its keys are copied.
inline constexpr const char* copied_keys_prefix = "cafmq.keysFrom.";
enum class key_copy_kind : std::uint8_t {
  interim, ///< more may follow, so the target keeps its tombstones
  last,
};
/// Gives the target the newest message of each key of the compacted topics.
void copy_keys(pointer self, key_copy_kind kind, const step& then);
/// Moves retries, dead letters and keys, and counts what is left.
void work_off_backlog(pointer self, const step& then);

} // namespace cafmq::draining

CAFMQ_LOCAL_MESSAGE(cafmq::draining::check_move)
CAFMQ_LOCAL_MESSAGE(cafmq::draining::next_round)
CAFMQ_LOCAL_MESSAGE(cafmq::draining::check_replication)

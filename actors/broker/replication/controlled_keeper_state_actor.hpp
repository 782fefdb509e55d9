#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/protocol/replication_messages.hpp"
#include "actors/broker/protocol/site_messages.hpp"
#include "actors/broker/replication/controlled_keeper_actor.hpp"
#include "actors/broker/replication/disk_watch.hpp"
#include "actors/broker/replication/replica_role_actor.hpp"
#include "actors/broker/replication/sync_members.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/errors.hpp"
#include "messages/metadata_log.hpp"
#include "messages/operations.hpp"

namespace cafmq {

// The inside of the keeper of a broker with controllers. controlled_keeper_actor.cpp leads, follows
// and hands over; in_sync_changes_actor.cpp changes the in-sync set; controller_reports_actor.cpp
// reports to the controllers, and replica_health_actor.cpp finds out what they ask.

struct controlled_keeper_state {
  using time_point = caf::actor_clock::time_point;
  static inline const char* name = "controlled_keeper";

  struct controller {
    std::string address;
    controller_handle handle{}; ///< null: not linked
    bool is_dialed = false;
    std::int64_t moment = 0;   ///< of its last answer
    std::int64_t log_seen = 0; ///< the same, when `log` was asked for
    bool is_removed = false;   ///< it keeps its place, because responses name controllers by it
    std::optional<time_point> unanswered_since{}; ///< the first report after its last response
  };
  struct peer_probes {
    std::set<std::int64_t> open{};
    std::set<std::int64_t> reachable{};
    time_point next{};
  };

  broker_config config;
  duty_keeper_parts parts;
  std::optional<replica_role> role;
  std::vector<controller> controllers;
  std::size_t leading = 0;     ///< the controller that has answered last
  std::int64_t generation = 0; ///< of the set of controllers, as they have told last
  std::optional<time_point> answered;
  std::string refusal;       ///< of the leader, since `answered`
  time_point next_warning{}; ///< that no leader responds
  std::string life;
  std::chrono::milliseconds lease{2'000}; ///< as the controllers have told last

  std::optional<log_extent> log; ///< as it was when the last report went out
  disk_watch disk;
  std::optional<time_point> hiding_since;      ///< as in `log_health::hides_deliveries`
  std::optional<time_point> withholding_since; ///< as in `log_health::withholds_grants`
  std::optional<time_point> refusing_since;    ///< as in `log_health::refuses_grants`
  std::string log_id;
  bool reads_log_id = false;
  std::vector<known_replica> replicas; ///< as the controllers have told last
  peer_probes probes;
  epoch_fence fence;        ///< it follows no master of this epoch or an earlier one
  epoch_fence obeyed_fence; ///< `log` is from after it stopped following

  log_position epoch_start; ///< while it leads
  reign now;                ///< that this broker obeys
  reign former;             ///< before that; epoch 0: not known
  time_point now_since;
  /// The replicas in sync when this epoch began, which include a master that has just failed.
  /// 0 once that one has followed or was replaced.
  std::size_t replicas_at_election = 0;
  sync_members members; ///< while it leads
  std::string problem;  ///< why it cannot lead
  follow_news followed;
  bool is_verified = false;        ///< as in `replica_standing`
  election_description election;   ///< of this replica, while it is the master
  bool may_discard = false;        ///< in this reign, as in `follow_member`
  std::int64_t doubtful_epoch = 0; ///< the same

  std::int64_t successor = 0; ///< 0: no hand-over is under way
  time_point hand_over_end;
  /// The controllers were asked to end this reign, and may do it at any moment: this broker never
  /// acknowledges anything in it again.
  bool has_resigned = false;
  bool has_stood_down = false; ///< as in `stand_down`
};

namespace controlled_keeper {

using inbox = extended_handle<duty_keeper_handle, void(keep_duty), void(controllers_changed),
                              void(replica_directive), stood_down(stand_down)>;
using pointer = inbox::stateful_pointer<controlled_keeper_state>;

/// How long a replica is without a controller leader before it logs that.
inline constexpr std::chrono::seconds warning_delay{5};

inline copy_rule rule_of(const broker_config& config) {
  return config.is_synchronous() ? copy_rule::all_copies : copy_rule::none;
}

inline bool is_master(const controlled_keeper_state& state) {
  return state.now.epoch > 0 && state.now.master == state.config.broker_id;
}

inline void stop_acknowledging(controlled_keeper_state& state) {
  state.parts.lease->hold_until({});
}

/// Another member may be the master: what is stored now would be truncated after consumers read it.
inline void stop_storing(controlled_keeper_state& state) { state.parts.lease->revoke(); }

/// There may be a new reign, or news of the present one. It grants no lease.
void take_directive(pointer self, const replica_directive& directive);
/// `quorum`: as in `sync_members::begin`.
void take_reign(pointer self, const reign& told, std::int32_t quorum);

/// Tells the log source whom an acknowledgement waits for.
void require_members(pointer self);
/// Asks the controllers for the next change of the in-sync set, if one is due.
void settle_members(pointer self);

/// All controllers hear that this broker lives, and the leading one answers.
void report(pointer self);
/// The same without a new look at the log.
void report_now(pointer self);
/// Why the controllers have not directed this replica lately; empty: they have.
std::string controller_problem(pointer self);

/// Pre: `log` is known.
replica_condition condition_of(pointer self);
void take_health(pointer self, const log_health& health);
/// The controllers replace a full master only by one that can acknowledge sends. If they have not,
/// a slave with a sound disk can at least admit the consumers that wait here.
void hand_over_for_grants(pointer self);
void probe_peers(pointer self, bool is_wanted);
void read_log_id(pointer self);
/// D30: stops following the master of the fence's epoch for good, and reports the log as it is
/// then.
void obey_fence(pointer self, const epoch_fence& fence);

/// Reports to these controllers from now on.
void use_controllers(controlled_keeper_state& state, const std::vector<std::string>& addresses);

/// An operator has changed the set of controllers. The broker stores it as broker.controllerAddr.
void take_controllers(pointer self, const controllers_changed& news);

/// The leading controller is asked; `then` gets the reign that it has agreed to.
template <class Wish>
void ask_controller(pointer self, const Wish& wish,
                    const std::function<void(const caf::expected<reign>&)>& then) {
  const auto& state = self->state;
  const auto& to = state.controllers[state.leading].handle;
  if (!to) return then(make_error(errc::request_timeout, "no controller leader is reachable"));
  make_request(self, to, state.lease, wish)
    .then([=](const reign& agreed) { then(agreed); }, [=](caf::error& why) { then(why); });
}

} // namespace controlled_keeper

} // namespace cafmq

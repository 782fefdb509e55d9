#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "actors/broker/replication/controlled_keeper_actor.hpp"
#include "actors/broker/replication/sync_members.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/type_ids.hpp"

namespace cafmq {

// The inside of the keeper of a broker with controllers. controlled_keeper_actor.cpp leads, follows
// and hands over; controller_reports_actor.cpp speaks to the controllers.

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
    bool describes_elections = false;
  };

  broker_config config;
  duty_keeper_parts parts;
  log_follower_handle follower;
  std::vector<controller> controllers;
  std::size_t leading = 0;     ///< the controller that has answered last
  std::int64_t generation = 0; ///< of the set of controllers, as they have told last
  std::optional<time_point> answered;
  std::string life;
  std::chrono::milliseconds lease{2'000}; ///< as the controllers have told last

  std::optional<log_extent> log;       ///< as it was when the last report went out
  std::optional<time_point> log_asked; ///< the commit log has not answered since
  broker_duty duty = broker_duty::joining;
  reign now;    ///< that this broker obeys
  reign former; ///< before that; epoch 0: not known
  time_point now_since;
  /// The replicas in sync when this epoch began, which include a master that has just failed.
  /// 0 once that one has followed or was replaced.
  std::size_t replicas_at_election = 0;
  sync_members members; ///< while it leads
  std::string problem;  ///< why it cannot lead
  follow_news followed;
  bool is_verified = false;      ///< as in `replica_standing`
  election_description election; ///< of this replica, while it is the master
  bool may_discard = false;      ///< in this reign, as in `follow_member`

  std::int64_t successor = 0; ///< 0: no hand-over is under way
  time_point hand_over_end;
  /// The controllers were asked to end this reign, and may do it at any moment: this broker never
  /// acknowledges anything in it again.
  bool has_resigned = false;
};

namespace controlled_keeper {

using inbox = extended_handle<duty_keeper_handle, void(keep_duty), void(controllers_changed)>;
using pointer = inbox::stateful_pointer<controlled_keeper_state>;

inline copy_rule rule_of(const broker_config& config) {
  return config.broker_role == broker_role_type::sync_master ? copy_rule::all_copies
                                                             : copy_rule::none;
}

inline bool is_master(const controlled_keeper_state& state) {
  return state.now.epoch > 0 && state.now.master == state.config.broker_id;
}

inline void stop_acknowledging(controlled_keeper_state& state) {
  state.parts.lease->hold_until({});
}

/// Another member may be the master: what is stored now would be truncated after consumers read it.
inline void stop_storing(controlled_keeper_state& state) { state.parts.lease->revoke(); }

/// There may be a new reign, or news of the present one.
void take_reign(pointer self, reign told);

/// Of those in sync by `told` these do not live, as the controllers know: a master does not wait
/// for them any more as soon as the controllers have agreed.
void miss_members(pointer self, const reign& told, const std::vector<std::int64_t>& gone);

/// The operator has decided for the present master.
void discard_and_follow(pointer self);

/// All controllers hear that this broker lives, and the leading one answers.
void report(pointer self);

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

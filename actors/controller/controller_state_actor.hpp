#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/controller/balance_schedule.hpp"
#include "actors/controller/controller_actor.hpp"
#include "actors/controller/controller_generation.hpp"
#include "actors/controller/raft/raft_node.hpp"
#include "actors/controller/reign_course.hpp"
#include "actors/controller/report_tally.hpp"
#include "messages/admin/promotion.hpp"

// The inside of a controller. controller_actor.cpp elects masters, and controller_set_actor.cpp
// talks to the other controllers and changes their set. controller_balance_actor.cpp spreads the
// masters over the machines.

namespace cafmq::controlling {

/// The controller's reminder to itself.
struct controller_tick {};

using controller_inbox = extended_handle<controller_handle, void(controller_tick)>;
using time_point = caf::actor_clock::time_point;

struct controller_state {
  static inline const char* name = "controller";

  struct peer {
    controller_handle handle; ///< null: not linked
    bool is_dialed = false;
    time_point next_dial{};
    std::uint64_t generation = 0; ///< that it was heard in over this link
  };
  struct member {
    replica_handle keeper;
    report_member report{}; ///< its last one
  };
  struct promotion {
    promote_member wish;
    std::int64_t former_epoch = 0;
    time_point deadline;
    caf::typed_response_promise<reign> promise;
  };
  struct balancing {
    balance_schedule schedule;
    bool is_reading = false; ///< the replicas' settings
    bool has_failed = false; ///< at the last reading
  };
  using member_key = std::pair<broker_name, std::int64_t>;

  controller_config config;
  std::optional<controller_parts> parts;
  std::map<std::string, peer> peers; ///< by address
  std::map<member_key, member> members;
  std::vector<promotion> promotions;
  std::set<broker_name> recording; ///< their `replica_record` is being agreed on
  std::vector<std::string> logged_problems;
  report_tally tally;
  balancing balance;
  time_point next_comparison{}; ///< of the tallies
  time_point next_transfer{};   ///< of the leadership; it holds up all proposals

  controller_generation generation;
  std::optional<controller_generation> next; ///< is on disk; the node must end first
  std::uint64_t nonce = 0;                   ///< while it is no member
  int campaigns_left = 0;                    ///< of the first leader of a generation
  std::set<member_key> told;                 ///< of the generation, since `told_since`
  time_point told_since{};
  caf::error failure; ///< of the disk, outside Raft

  reign_register agreed;
  std::optional<reign_course> course;
  std::uint64_t led_term = 0; ///< for which `course` has begun; 0: this controller does not lead
  std::optional<raft_disk> disk;
  std::optional<raft_node> node; // nullopt: no member. The last: it calls back into all others
};

using controller_pointer = controller_inbox::stateful_pointer<controller_state>;

/// To be called after everything that the node has done.
void look_after(controller_pointer self);

/// The id of the leading controller; 0: none is known.
std::int64_t leader_of(const controller_state& state);
caf::error not_leading(const controller_state& state);
std::string missing_quorum(const controller_state& state);
std::string why_no_member(const controller_state& state);

/// Reads the disk, and starts the node if this controller is a member.
caf::error open_generation(controller_pointer self);
/// Pre: `next` is set, and the node is not at work.
void begin_next_generation(controller_pointer self);
void tick_generation(controller_pointer self);
void take_packet(controller_pointer self, const controller_packet& packet);
void lose_peer(controller_state& state, const caf::actor_addr& who);
/// A broker that reports hears now and then who the controllers are, once that has changed.
void tell_generation(controller_pointer self, const report_member& report);

/// Whether this controller leads, has balanceMasters, and knows several broker names.
bool is_balancing(const controller_state& state);
/// An operator has chosen the replica that is the master already.
caf::result<reign> pin(controller_pointer self, const reign& current);
/// Call it with each tick.
void balance_masters(controller_pointer self);

controller_set describe_set(const controller_state& state);
caf::result<controller_set> change_set(controller_pointer self, const change_controllers& wish);

} // namespace cafmq::controlling

CAFMQ_LOCAL_MESSAGE(cafmq::controlling::controller_tick)

#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/controlling.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// What replicas and controllers tell each other.

/// Where a log ends. Of two replicas of one log, the greater has every acknowledged record of the
/// other.
struct log_tip {
  std::int64_t epoch = 0; ///< of the last record
  log_position end;

  auto operator<=>(const log_tip&) const = default;
};
CAFMQ_WIRE(log_tip)

/// Why a replica cannot do a master's job well.
enum class replica_fault : std::uint8_t {
  none,
  slow_disk,
  no_quorum,    ///< a master with fewer than minInSyncReplicas in sync
  disk_refuses, ///< it is full or failing
  stalled_disk,
  unreachable, ///< a master that far fewer name servers reach than another replica
};

/// What keeps a stale replica from winning an election.
struct replica_standing {
  /// Since its process started, it has led or has caught up with a master. Otherwise its store may
  /// be an old copy.
  bool is_verified = true;
  bool is_master = false;
  std::map<std::int64_t, std::string> peers{}; ///< the other replicas that its store has known
  bool is_restored = false; ///< it is not verified, and its store is known to be an old copy

  bool operator==(const replica_standing&) const = default;
};
CAFMQ_WIRE(replica_standing)

/// The controllers want replicas to stop following the master of `epoch`, so that it can
/// acknowledge nothing more with them.
struct epoch_fence {
  std::int64_t epoch = 0; ///< 0: there is no fence
  std::int64_t token = 0; ///< of the controller leader that wants it

  bool operator==(const epoch_fence&) const = default;
};
CAFMQ_WIRE(epoch_fence)

struct replica_condition {
  log_tip tip;
  std::int64_t newest_epoch = 0; ///< that its log lists, with or without records
  std::string log_id{};          ///< as in `log_description`
  replica_fault fault = replica_fault::none;
  std::int32_t replicas_min = 1;         ///< that it would need as the master
  std::vector<std::int64_t> reachable{}; ///< the replicas that have answered its last probe
  epoch_fence fence{};                   ///< it has obeyed this one, and `tip` is from afterwards
  std::int32_t name_servers = 0;         ///< that reach it
  log_tip acknowledged{};                ///< as far as it knows
  log_tip stable{}; ///< acknowledged and synced, so that no crash or successor takes it back
};
CAFMQ_WIRE(replica_condition)

/// A broker says that it lives, and how far its log is; to all controllers, several times in each
/// lease. Response: `replica_directive`, by the leading one alone. Error: is_slave, by the others.
struct report_replica {
  report_member member;
  replica_standing standing;
  replica_condition condition;
  bool gets_responses = true; ///< to the earlier ones, so the link works in both directions
};
CAFMQ_WIRE(report_replica)

/// A replica as the controller leader sees it.
struct known_replica {
  std::int64_t id = 0;
  std::string address;
  bool is_running = false;
  replica_fault fault = replica_fault::none;

  bool operator==(const known_replica&) const = default;
};
CAFMQ_WIRE(known_replica)

/// The response to a report. The controller leader also sends it when something has changed; it
/// then grants no lease.
struct replica_directive {
  member_told told;
  std::int32_t quorum = 0;               ///< of `told.reign.in_sync`, as in `replica_set`
  std::vector<known_replica> replicas{}; ///< sorted by id
  std::string log_id{};                  ///< that the controllers have recorded
  bool may_discard = false;  ///< a slave may set aside acknowledged messages that its master lacks
  bool wants_probes = false; ///< the master has a fault: who can reach whom?
  epoch_fence fence{};
  std::int64_t doubtful_epoch = 0; ///< as in `registered_reign`
};
CAFMQ_WIRE(replica_directive)

/// A tool to the controller leader. Response: `replica_listing`. Error: is_slave.
struct list_replicas {};
CAFMQ_WIRE(list_replicas)

/// The replicas that the controllers have recorded for a broker name. `forget_reign` removes those
/// that are neither running nor in sync.
struct broker_replicas {
  cafmq::reign reign;
  std::vector<known_replica> replicas; ///< sorted by id
};
CAFMQ_WIRE(broker_replicas)

struct replica_listing {
  std::vector<broker_replicas> brokers; ///< sorted by name
};
CAFMQ_WIRE(replica_listing)

} // namespace cafmq

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/name_server.hpp"

namespace cafmq {

// What nodes say about a log that holds its broker's metadata. Each request needs a `capability`.

/// Topics, groups, their progress, settings and expiry are records in queue 0 of this topic.
inline constexpr std::string_view metadata_topic = "rmq_sys_metadata";

/// To a replica. Response: `log_description`. Error: is_slave, if `follower` is set and the
/// replica is not the master.
struct describe_log {
  /// The id of a slave that is about to follow, or 0. The master then brings its log up to date.
  std::int64_t follower = 0;
};
CAFMQ_INSPECT(describe_log, follower)

struct log_description {
  std::string log_id;        ///< equal on all replicas of a log; empty if it began before 1.2
  bool has_messages = false; ///< false: it holds only metadata, or nothing
  /// The log is valid for the metadata from a snapshot at this offset or a later one. `no_offset`:
  /// the replica has its metadata from an earlier release, and `copy_metadata` must be used.
  queue_offset snapshot = no_offset;
  /// A master that confirms nothing before its only slave has it.
  bool waits_for_only_slave = false;
};
CAFMQ_INSPECT(log_description, log_id, has_messages, snapshot, waits_for_only_slave)

/// As `register_broker`, and also says which log the replica has. Response: `broker_registered`.
/// Errors: broker_name_taken, also for a master while another replica is known to have another log
/// with messages; topic_not_exist, if the name server needs all topics.
struct register_replica {
  register_broker replica;
  std::string log_id{};
  bool has_messages = false;
  /// A master that may lead whatever logs the others have: an operator has decided so, or there are
  /// no controllers, and it has compared the logs itself.
  bool is_forced = false;
  bool has_only_changes = false; ///< `replica.topics` has those that have changed `since`
  data_version since{};
  std::vector<topic_name> removed{};
  std::uint32_t capabilities = 0; ///< for proxies, which use the connection that it has opened
};
CAFMQ_INSPECT(register_replica, replica, log_id, has_messages, is_forced, has_only_changes, since,
              removed, capabilities)

/// As `register_replica`, from a broker that has a zone.
struct register_in_zone {
  register_replica registration;
  std::string zone;
};
CAFMQ_INSPECT(register_in_zone, registration, zone)

/// A new master asks the leading controller how it was elected. Response: `election_description`.
/// Error: is_slave. Without controllers a slave asks its master, with the `log_fingerprint` of its
/// own log as `epoch`.
struct describe_election {
  broker_name broker;
  std::int64_t epoch = 0;
};
CAFMQ_INSPECT(describe_election, broker, epoch)

/// Both are false if the controller does not know.
struct election_description {
  bool is_lossless = false; ///< the master has everything that earlier masters have confirmed
  bool is_forced = false;   ///< by an operator, or by enableElectUncleanMaster
};
CAFMQ_INSPECT(election_description, is_lossless, is_forced)

} // namespace cafmq

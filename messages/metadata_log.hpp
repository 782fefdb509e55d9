#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// What nodes say about a log that holds its broker's metadata.

/// Topics, groups, their progress, settings and expiry are records in queue 0 of this topic.
inline constexpr std::string_view metadata_topic = "rmq_sys_metadata";

/// To a replica. Response: `log_description`. Error: is_slave, if `follower` is set and the
/// replica is not the master.
struct describe_log {
  /// The id of a slave that is about to follow, or 0. The master then brings its log up to date.
  std::int64_t follower = 0;
};
CAFMQ_WIRE(describe_log)

struct log_description {
  std::string log_id;        ///< equal on all replicas of a log; empty if it began before 1.2
  bool has_messages = false; ///< false: it holds only metadata, or nothing
  /// The log is valid for the metadata from a snapshot at this offset or a later one. `no_offset`:
  /// another program has written the replica's metadata files, so only `copy_metadata` gets it.
  queue_offset snapshot = no_offset;
  /// A master that confirms nothing before its only slave has it.
  bool waits_for_only_slave = false;
};
CAFMQ_WIRE(log_description)

/// A new master asks the leading controller how it was elected. Response: `election_description`.
/// Error: is_slave. Without controllers a slave asks its master.
struct describe_election {
  broker_name broker;
  std::int64_t epoch = 0;
  std::string log_id{}; ///< of that slave
};
CAFMQ_WIRE(describe_election)

/// Both are false if the controller does not know.
struct election_description {
  bool is_lossless = false; ///< the master has everything that earlier masters have confirmed
  bool is_forced = false;   ///< by an operator, or by enableElectUncleanMaster
};
CAFMQ_WIRE(election_description)

} // namespace cafmq

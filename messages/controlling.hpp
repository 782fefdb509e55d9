#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/log_extent.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// What brokers, tools and controllers say to controllers. A quorum of controllers decides which
// member of a broker name is its master.

/// The time during which one member is the master of a broker name. A later reign has a higher
/// epoch, and there is at most one reign of each.
struct reign {
  broker_name broker;
  std::int64_t epoch = 0;  ///< 0: there has been none
  std::int64_t master = 0; ///< its broker id
  std::string address;     ///< of the master
  /// Who has all acknowledged messages, the master included, sorted. Only these can follow it.
  std::vector<std::int64_t> in_sync;
  std::int64_t revision = 0; ///< grows with each change of `in_sync`

  bool operator==(const reign&) const = default;
};
CAFMQ_WIRE(reign)

/// What a broker says of itself and its log in each `report_replica`.
struct report_member {
  cluster_name cluster;
  broker_name broker;
  std::int64_t member = 0; ///< its broker id, from 1 on
  std::string address;
  std::string copy_id;
  std::int64_t epoch = 0;      ///< of the newest reign that it has heard of
  cafmq::log_epoch last_epoch; ///< of its log
  log_position log_end;
  bool waits_for_copies = false; ///< as a master it acknowledges nothing that its copies lack
  std::string life{};            ///< of its process: after a restart it is another one
  /// The log is as it was after this controller's answer with that `moment`. So a report that was
  /// long on its way is no news of the log. 0: it may be as old as the process.
  std::int64_t log_seen{0};
};
CAFMQ_WIRE(report_member)

/// The reign that the controllers have agreed on. To its master it is a lease, too: it may go on
/// acknowledging for `lease` from when it sent the report. A master that has restarted hears of
/// epoch 0, until there is a new reign: its log may have lost its end.
struct member_told {
  cafmq::reign reign;
  std::chrono::milliseconds lease{0};
  std::vector<std::int64_t> gone{}; ///< in sync by the reign, but they do not live
  std::int64_t moment = 0;          ///< when this was said, by the controller's own count
};
CAFMQ_WIRE(member_told)

/// A master: other members are in sync now. Answer: `reign`, when the controllers have agreed.
/// Errors: is_slave; invalid_parameter, when the reign or the revision is over.
struct change_in_sync {
  broker_name broker;
  std::int64_t epoch = 0;
  std::int64_t revision = 0; ///< that the change counts on
  std::vector<std::int64_t> in_sync;
  /// Of these, in the same order: one with a new disk has another, and after a power cut.
  std::vector<std::string> copy_ids{};
  std::int32_t quorum = 0; ///< of the new set, as in `replica_set`
};
CAFMQ_WIRE(change_in_sync)

/// The leading controller to a master: hand over to this member.
struct hand_over {
  std::int64_t epoch = 0;
  std::int64_t successor = 0;
};
CAFMQ_WIRE(hand_over)

/// A master has stopped to acknowledge, and its successor has everything. Answer: `reign`. Errors:
/// as `change_in_sync`.
struct resign {
  broker_name broker;
  std::int64_t epoch = 0;
  std::int64_t successor = 0;
};
CAFMQ_WIRE(resign)

/// Between controllers. It has at most one of the last three; with none it only says in which
/// generation the sender is.
struct controller_packet {
  std::int64_t from = 0;
  std::uint64_t generation = 0;
  std::string raft_message{};
  std::optional<std::uint64_t> tally{}; ///< how many replicas report to the sender
  std::string announcement{};           ///< the generation, as `write_generation` writes it
};
CAFMQ_WIRE(controller_packet)

} // namespace cafmq

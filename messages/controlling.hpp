#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/replication.hpp"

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
CAFMQ_INSPECT(reign, broker, epoch, master, address, in_sync, revision)

/// A broker says that it lives, and how far its log is; to all controllers, several times in each
/// lease. Answer: `member_told`, by the leading one alone. Error: is_slave, by the others.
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
CAFMQ_INSPECT(report_member, cluster, broker, member, address, copy_id, epoch, last_epoch, log_end,
              waits_for_copies, life, log_seen)

/// The reign that the controllers have agreed on. To its master it is a lease, too: it may go on
/// acknowledging for `lease` from when it sent the report. A master that has restarted hears of
/// epoch 0, until there is a new reign: its log may have lost its end.
struct member_told {
  cafmq::reign reign;
  std::chrono::milliseconds lease{0};
  std::vector<std::int64_t> gone{}; ///< in sync by the reign, but they do not live
  std::int64_t moment = 0;          ///< when this was said, by the controller's own count
};
CAFMQ_INSPECT(member_told, reign, lease, gone, moment)

/// A master: other members are in sync now. Answer: `reign`, when the controllers have agreed.
/// Errors: is_slave; invalid_parameter, when the reign or the revision is over.
struct change_in_sync {
  broker_name broker;
  std::int64_t epoch = 0;
  std::int64_t revision = 0; ///< that the change counts on
  std::vector<std::int64_t> in_sync;
  /// Of these, in the same order: one with a new disk has another, and after a power cut.
  std::vector<std::string> copy_ids{};
};
CAFMQ_INSPECT(change_in_sync, broker, epoch, revision, in_sync, copy_ids)

/// The leading controller to a master: hand over to this member.
struct hand_over {
  std::int64_t epoch = 0;
  std::int64_t successor = 0;
};
CAFMQ_INSPECT(hand_over, epoch, successor)

/// A master has stopped to acknowledge, and its successor has everything. Answer: `reign`. Errors:
/// as `change_in_sync`.
struct resign {
  broker_name broker;
  std::int64_t epoch = 0;
  std::int64_t successor = 0;
};
CAFMQ_INSPECT(resign, broker, epoch, successor)

/// The leading controller to all members of a broker name.
struct reign_changed {
  cafmq::reign reign;
  std::vector<std::int64_t> gone{}; ///< as in `member_told`
};
CAFMQ_INSPECT(reign_changed, reign, gone)

/// Between controllers; the payload is theirs.
struct controller_packet {
  std::int64_t from = 0;
  byte_block payload;
};
CAFMQ_INSPECT(controller_packet, from, payload)

/// To the connector: who answers at this address, host:port? Answer: `controller_link`.
struct connect_controller {
  std::string address;
};
CAFMQ_INSPECT(connect_controller, address)

/// The controller's reminder to itself.
struct controller_tick {};
CAFMQ_INSPECT_EMPTY(controller_tick)

} // namespace cafmq

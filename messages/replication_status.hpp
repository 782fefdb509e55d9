#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// What a broker does for its name now.
enum class broker_duty : std::uint8_t {
  joining,   ///< it finds out what its duty is, and serves nobody
  leading,   ///< the master
  pausing,   ///< the master, about to hand over: it takes nothing new
  following, ///< a slave: it copies, and serves reads if it may
  acting,    ///< a slave without its master: consumers go on here
};

/// For people: "master", "slave", ...
const char* name_of(broker_duty duty);

/// A slave, as its master sees it.
struct copy_status {
  std::int64_t member = 0;
  std::string address;
  std::int64_t behind_bytes = 0;
  std::int64_t silent_ms = 0; ///< since it was heard of last
  bool is_in_sync = false;

  bool operator==(const copy_status&) const = default;
};
CAFMQ_WIRE(copy_status)

/// Why a replica keeps its log, and does not follow its master.
enum class log_conflict : std::uint8_t {
  none,
  unrelated,    ///< the logs have nothing in common
  stale_master, ///< the master lacks acknowledged messages
};

/// How a broker stands to the others of its name.
struct replication_status {
  broker_duty duty = broker_duty::leading;
  std::int64_t member = 0;           ///< its own id, also while it is the master
  std::string master;                ///< the address that a slave copies; empty: none
  std::int64_t behind_bytes = 0;     ///< a slave; -1: unknown
  std::vector<copy_status> copies;   ///< a master's slaves, sorted by id
  std::vector<std::string> problems; ///< what needs an operator, one sentence each

  log_conflict conflict = log_conflict::none;
};
CAFMQ_WIRE(replication_status)

} // namespace cafmq

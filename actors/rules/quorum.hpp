#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "messages/copying.hpp"
#include "messages/replica_state.hpp"

namespace cafmq {

// D30: the two rules of replication with controllers. Every write quorum of a replica set overlaps
// with every election quorum, so the winner of an election has each acknowledged record. The
// argument is in decision 0034.

/// How many members have each acknowledged record.
inline std::size_t write_quorum(const replica_set& set) {
  const auto wanted = static_cast<std::size_t>(set.quorum);
  return set.quorum > 0 ? std::min(wanted, set.members.size()) : set.members.size();
}

/// How many members must vote.
inline std::size_t election_quorum(const replica_set& set) {
  return set.members.size() - write_quorum(set) + 1;
}

/// All records before the result may be acknowledged. `position_of(id)` says how much of the
/// master's log a member has confirmed in this epoch, which began at `epoch_start`.
///
/// Records of earlier epochs need either all members, or a record of this epoch behind them.
/// Otherwise a member whose log ends in an epoch between the two could still win an election.
template <class PositionOf>
log_position committed_position(const replica_set& set, log_position epoch_start,
                                PositionOf position_of) {
  log_position on_all{INT64_MAX}, on_quorum;
  for (const auto member : set.members) {
    const log_position position = position_of(member);
    on_all = std::min(on_all, position);
    const auto holders = std::ranges::count_if(
      set.members, [&](std::int64_t other) { return position_of(other) >= position; });
    if (static_cast<std::size_t>(holders) >= write_quorum(set))
      on_quorum = std::max(on_quorum, position);
  }
  return on_quorum > epoch_start ? on_quorum : on_all;
}

/// The part of `log` before `end`.
inline log_tip tip_at(const log_extent& log, log_position end) {
  log_tip result{0, end};
  for (const auto& epoch : log.epochs)
    if (epoch.start < end) result.epoch = epoch.number;
  return result;
}

/// The log of a member that has stopped following, and has lost nothing since it joined the set.
struct vote {
  std::int64_t member = 0;
  log_tip tip;
};

/// The voters that certainly have every acknowledged record.
std::vector<std::int64_t> electable(const replica_set& set, std::span<const vote> votes);

} // namespace cafmq

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// What became of an acknowledged message, for one group.
enum class disposition : std::uint8_t {
  consumed,
  waiting, ///< parked, or the cluster did not become quiet
  dead_lettered,
  recalled,
  rolled_back,
  expired,   ///< by the documented rule
  destroyed, ///< a step took the last copy, or a documented limit applies
  lost,
};

/// One acknowledged message and one group, or one broadcasting consumer.
struct ledger_entry {
  const event* sent = nullptr;
  const event* acknowledged = nullptr;
  const client_role* producer = nullptr;
  const client_role* consumer = nullptr;  ///< the first one of the group
  std::vector<const event*> deliveries{}; ///< `begun`, `consumed` and `failed`, by time
  std::vector<const audit_entry*> audit{};
  disposition result = disposition::lost;
  story_time finished_at = story_time::max(); ///< until then the cluster owed it
  std::optional<allowance> excused_by{};      ///< if `result` needs one
  std::string why_lost{};

  const sender_role& sender() const { return std::get<sender_role>(producer->does); }
  const member_role& member() const { return std::get<member_role>(consumer->does); }
  /// The first such delivery event or audit entry; null if there is none.
  const event* first(happening what) const;
  const audit_entry* first(audit_entry::kind what) const;
};

/// Accounts for every acknowledged message of a long-running scenario. Groups with a filter are
/// left out. The entries point into `of` and `run`.
std::vector<ledger_entry> make_ledger(const story& of, const chronicle& run);

/// The checks of a long-running scenario: no entry is lost, nothing arrives that must not or before
/// its time, and truncated records are set aside.
std::vector<verdict> judge_ledger(const story& of, const chronicle& run);

} // namespace cafmq::scenario

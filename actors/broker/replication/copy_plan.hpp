#pragma once

#include <caf/error.hpp>
#include <string>

#include "actors/broker/replication/replica_settings.hpp"
#include "messages/copying.hpp"

namespace cafmq {

/// Whether a replica can copy this broker's log at all. `role` names it in the error.
caf::error check_same_log(const replica_settings& config, const follow_log& request,
                          const std::string& role);

/// What becomes of a member's log when it begins to copy another one.
struct copy_plan {
  enum class how : std::uint8_t {
    go_on,        ///< behind what both have in common
    begin_anew,   ///< nothing of it is kept
    nothing_more, ///< catching up: the other one has nothing that is lacking here
    refuse,       ///< an operator must decide: `problem` says what to do
  };
  how next = how::refuse;
  std::string problem{};
  bool is_redundant = false;                  ///< as in `begin_copy`
  log_conflict conflict = log_conflict::none; ///< why it refuses
};

/// `own` is this member's log, `other` the answer of the one that it wants to copy. `reigns`: there
/// are controllers, whose word is final; without them a master that has lost its disk must not take
/// the messages of its slaves with it.
copy_plan plan_copy(const log_extent& own, const followed_log& other, follow_mode mode,
                    bool reigns);

/// Whether the other log can replace this one from its first damage on. Otherwise the log is kept
/// and its damaged records are repaired one by one, because it may have the only sound copy of
/// others. `other` is the answer to the whole of `own`.
bool can_replace_damaged_end(const log_extent& own, const followed_log& other);

/// D24: whether following a master that controllers have chosen would remove messages for which it
/// cannot have been chosen rightly. With synchronous replication that is any acknowledged message.
/// Otherwise a failover may lose the newest ones, but a shorter log must not replace a whole one.
bool loses_to_stale_master(const log_extent& own, const followed_log& other, bool is_synchronous);

/// What such a replica tells the operator.
std::string stale_master_problem(const std::string& broker, std::int64_t member);

/// In the place of `copy_plan::problem` for a learner.
inline constexpr const char* unrelated_master_problem =
  "the master's log has nothing in common with this learner's, which is kept. If the master has "
  "lost its disks, use cafmq site promote --force. Otherwise, empty the learner's store";

} // namespace cafmq

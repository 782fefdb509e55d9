#pragma once

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "actors/rules/group_member.hpp"

namespace cafmq {

/// Asks members for their newest offsets when somebody looks at the group. They commit every few
/// seconds only, so a healthy group would else show a lag of thousands.
///
/// However many look at once, a member is asked once in `valid_for`, and not again before it has
/// answered.
class commit_round {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Whoever looks waits this long for the answers at most.
  static constexpr std::chrono::milliseconds answer_limit{200};
  /// What was asked for is new enough for this long.
  static constexpr std::chrono::milliseconds valid_for{500};
  static_assert(answer_limit < valid_for); // the end of one round cannot end the next
  /// A member that owes an answer for so long is taken to be frozen.
  static constexpr std::chrono::seconds frozen_after{5};

  /// Begins a round if the last one is too old. Returns which of these members are to be asked.
  std::vector<group_member> begin(const std::vector<group_member>& members, time_point now);
  /// Some member may still answer in time.
  bool is_open() const { return !awaited_.empty(); }
  /// `who` commits only at its own times, so the round does not wait for it.
  void excuse(const group_member& who) { awaited_.erase(who); }
  /// The time is up.
  void close() { awaited_.clear(); }

  /// `who` has committed, or is no member any more.
  void settle(const group_member& who);
  bool is_frozen(const group_member& who, time_point now) const;

private:
  time_point next_{};
  std::set<group_member> awaited_;          ///< in this round
  std::map<group_member, time_point> owed_; ///< by whom an answer is due, and since when
};

} // namespace cafmq

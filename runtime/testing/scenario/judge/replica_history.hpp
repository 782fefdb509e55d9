#pragma once

#include <optional>

#include "runtime/testing/scenario/judge/outages.hpp"

namespace cafmq::scenario {

/// When replicas could reach each other, and when two sites may have served at once. Scenario and
/// history must outlive it.
class replica_history {
public:
  replica_history(const story& of, const chronicle& run);

  /// Whether it ran, and other servers could reach it, all that time.
  bool was_reachable(std::string_view replica, story_time from, story_time to) const;
  /// Whether `replica` had the time to copy by `until` what `master` had at `since`.
  bool could_copy(std::string_view master, std::string_view replica, story_time since,
                  story_time until) const;
  /// The replica that has led last by then.
  std::string_view master_at(std::string_view broker, story_time at) const;
  story_time last_start(std::string_view process, story_time before) const;
  /// How long it has worked between two moments.
  story_time running_time(std::string_view process, story_time from, story_time to) const;

  struct forced_move {
    const step& by;
    story_time copied; ///< the promoted site has everything from before
    story_time until;  ///< the command has ended, and the old site has had time to learn of it
  };
  const std::vector<forced_move>& forced_moves() const { return forced_; }
  /// `forced-site`, if both sites may have served at some time in `from`..`to`.
  std::optional<allowance> both_served(story_time from, story_time to) const;
  /// `forced-site`, if a move by `until` may have left behind what was written at `at`.
  std::optional<allowance> left_behind(story_time at, story_time until) const;

private:
  const chronicle& run_;
  std::vector<outage> absences_;    ///< between servers
  std::vector<const event*> lives_; ///< of processes, and changes of the master
  std::vector<forced_move> forced_;
};

/// When the operator's command of this step has ended.
story_time command_end(const step& what, const story& of, const chronicle& run);

} // namespace cafmq::scenario

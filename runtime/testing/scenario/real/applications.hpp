#pragma once

#include <map>
#include <string>
#include <vector>

#include "messages/group_progress.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"
#include "runtime/testing/scenario/real/real_cluster.hpp"

namespace cafmq::scenario {

/// The users' programs of a run. They report nothing, so they are judged by their exit codes, the
/// progress of their groups, and their checks. Functions throw std::runtime_error.
class applications {
public:
  /// `of` and `cluster` must outlive it.
  applications(const story& of, real_cluster& cluster);

  /// Starts those that run from the beginning, and waits until the consumers have joined.
  void start();
  /// Consumers run again, unless they have exited by themselves. The others are stopped.
  void heal();
  /// Lets the groups consume what is stored now, and then stops the programs.
  void finish(std::chrono::milliseconds limit);
  /// Runs the checks, and adds all output to `run`.
  std::vector<verdict> judge(chronicle& run);

private:
  struct group_progress {
    std::map<message_queue, queue_offset> ends{}; ///< up to which it must consume
    std::int64_t lag_max = 0;
    std::int64_t lag = 0;
    std::int64_t dead_letters = 0;
    std::string problem{}; ///< empty: it has caught up
  };

  void stop(bool with_consumers);
  std::string missing_member(const application_role& application);
  std::string measure(const std::string& group, group_progress& progress);
  verdict exit_verdict(const application_role& application);
  verdict run_check(const application_role& application);

  const story& scenario_;
  real_cluster& cluster_;
  std::map<std::string, group_progress> groups_;
};

} // namespace cafmq::scenario

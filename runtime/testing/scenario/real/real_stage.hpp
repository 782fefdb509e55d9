#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/testing/scenario/stage.hpp"

namespace cafmq::scenario {

struct real_stage_options {
  /// For configurations, stores, logs and what clients have seen; made when it is not there, and
  /// kept. Empty: a temporary one, which goes with the stage.
  std::string folder{};
  std::string program{}; ///< cafmq; empty: the running program
  /// Asked ten times a second: whether somebody wants an end, as with Ctrl-C. Whatever waits then
  /// throws `story_stopped`.
  std::function<bool()> is_stopped{};
};

/// Plays with real processes on this machine: `cafmq node` for each node, and a process for each
/// client. Nodes are reached over ports of the loopback interface that cut and delay links; no
/// rights are needed. All processes end with the thread that calls `open`, whatever ends it.
///
/// Refuses what only virtual time can do: moments of a log, power cuts, slow and full disks,
/// clocks. Disks are torn, damaged and wiped while their broker is dead.
std::unique_ptr<stage> make_real_stage(real_stage_options options = {});

} // namespace cafmq::scenario

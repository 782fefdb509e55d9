#pragma once

#include <csignal>
#include <map>
#include <string>
#include <sys/types.h>
#include <vector>

namespace cafmq::scenario {

/// The children of each process of this machine.
std::multimap<pid_t, pid_t> child_table();
/// The children of a process, their children, and so on.
std::vector<pid_t> descendants_of(pid_t process, std::multimap<pid_t, pid_t> children);
void signal_descendants(pid_t process, int signal);

/// Makes a supervisor kill everything below it.
inline constexpr int kill_all_signal = SIGHUP;

/// Runs a user's command below this process, which must have no other thread. It adopts what the
/// command leaves behind, so even a daemon remains its descendant. It passes SIGTERM on to all, and
/// kills all when its parent exits. Returns the command's exit code, as a shell does, when no
/// descendant is left.
int supervise(std::vector<std::string> command);

} // namespace cafmq::scenario

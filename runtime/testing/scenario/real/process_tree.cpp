#include "runtime/testing/scenario/real/process_tree.hpp"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "runtime/system/process_launcher.hpp"

namespace cafmq::scenario {

namespace {

const char* advice_for(const std::string& program) {
  if (!program.contains('/') || ::access(program.c_str(), F_OK) != 0)
    return "Write the program and each argument as one string of an array, and ./ before a program "
           "beside the scenario file";
  if (::access(program.c_str(), X_OK) != 0) return "Make it executable with chmod +x";
  return "A script must begin with #! and an installed interpreter, and have no Windows line ends";
}

std::optional<pid_t> start_supervised(std::vector<std::string> command) {
  // A script that kills its process group must not reach the supervisor.
  const launch_options options{.arguments = std::move(command),
                               .files = {"/dev/null"},
                               .group = child_group::new_group,
                               .default_signals = {SIGPIPE}};
  try {
    return launch_process(options);
  } catch (const std::system_error& problem) {
    const auto& program = options.arguments.front();
    std::fprintf(stderr, "cannot run '%s': %s. %s\n", program.c_str(),
                 problem.code().message().c_str(), advice_for(program));
    return std::nullopt;
  }
}

} // namespace

std::multimap<pid_t, pid_t> child_table() {
  std::multimap<pid_t, pid_t> children;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc"}) {
    const pid_t child = std::atoi(entry.path().filename().c_str());
    std::string line;
    if (child <= 0 || !std::getline(std::ifstream{entry.path() / "stat"}, line, '\0')) continue;
    char state = 0;
    pid_t parent = 0;
    if (std::istringstream{line.substr(line.rfind(')') + 1)} >> state >> parent)
      children.emplace(parent, child);
  }
  return children;
}

std::vector<pid_t> descendants_of(pid_t process, std::multimap<pid_t, pid_t> children) {
  std::vector<pid_t> found{process};
  for (std::size_t i = 0; i < found.size(); ++i)
    while (const auto child = children.extract(found[i]))
      found.push_back(child.mapped());
  found.erase(found.begin());
  return found;
}

void signal_descendants(pid_t process, int signal) {
  for (const auto one : descendants_of(process, child_table()))
    ::kill(one, signal);
}

int supervise(std::vector<std::string> command) {
  sigset_t awaited;
  sigemptyset(&awaited);
  for (const int one : {SIGCHLD, SIGTERM, kill_all_signal})
    sigaddset(&awaited, one);
  ::sigprocmask(SIG_BLOCK, &awaited, nullptr);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::prctl(PR_SET_PDEATHSIG, kill_all_signal);
  const auto first = start_supervised(std::move(command));
  if (!first) return cannot_execute_exit_code;
  int code = 0;
  for (bool kills = false;;) {
    const int signal = ::sigwaitinfo(&awaited, nullptr);
    kills |= signal == kill_all_signal;
    // Again after each exit, because a process may have forked meanwhile.
    if (kills || signal == SIGTERM) signal_descendants(::getpid(), kills ? SIGKILL : SIGTERM);
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0)
      if (ended == first) code = shell_exit_code(status);
    if (ended < 0) return code;
  }
}

} // namespace cafmq::scenario

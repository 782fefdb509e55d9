#include "runtime/testing/scenario/real/process_tree.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace cafmq::scenario {

namespace {

[[noreturn]] void execute(std::vector<std::string>& command) {
  std::vector<char*> words;
  words.reserve(command.size() + 1);
  for (auto& word : command)
    words.push_back(word.data());
  words.push_back(nullptr);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  std::signal(SIGPIPE, SIG_DFL);
  ::setpgid(0, 0); // a script that kills its process group must not reach the supervisor
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  ::execvp(words.front(), words.data());
  const auto why = std::generic_category().message(errno);
  std::fprintf(stderr,
               "cannot run '%s': %s. Write the program and each argument as one string of an "
               "array, and ./ before a program beside the scenario file\n",
               words.front(), why.c_str());
  ::_exit(127);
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
  const pid_t first = ::fork();
  if (first < 0) throw std::system_error{errno, std::generic_category(), "cannot start a process"};
  if (first == 0) execute(command);
  int code = 0;
  for (bool kills = false;;) {
    const int signal = ::sigwaitinfo(&awaited, nullptr);
    kills |= signal == kill_all_signal;
    // Again after each exit, because a process may have forked meanwhile.
    if (kills || signal == SIGTERM) signal_descendants(::getpid(), kills ? SIGKILL : SIGTERM);
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0)
      if (ended == first) code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    if (ended < 0) return code;
  }
}

} // namespace cafmq::scenario

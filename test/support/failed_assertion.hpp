#pragma once

#include <csignal>
#include <doctest/doctest.h>
#include <string>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace cafmq::test {

/// Runs `work` in a child process. Returns its standard error if it aborts, and else nothing.
template <class Work>
std::string failed_assertion(const Work& work) {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  const auto child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    std::signal(SIGABRT, SIG_DFL); // doctest would report it
    ::prctl(PR_SET_DUMPABLE, 0);
    ::dup2(ends[1], STDERR_FILENO);
    work();
    ::_exit(0);
  }
  ::close(ends[1]);
  std::string text;
  char part[256];
  for (ssize_t count = 0; (count = ::read(ends[0], part, sizeof part)) > 0;)
    text.append(part, static_cast<std::size_t>(count));
  ::close(ends[0]);
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT ? text : "";
}

/// Whether `work` fails an assertion whose message contains `part`.
template <class Work>
bool fails_assertion(const std::string& part, const Work& work) {
  return failed_assertion(work).find(part) != std::string::npos;
}

} // namespace cafmq::test

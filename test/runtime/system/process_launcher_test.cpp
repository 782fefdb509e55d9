#include <csignal>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <fstream>
#include <system_error>
#include <thread>
#include <unistd.h>

#include "runtime/system/process_launcher.hpp"
#include "support/child_process.hpp"

namespace process_launcher_test {

using namespace cafmq;

launch_options script(const std::string& text) { return {.arguments = {"sh", "-c", text}}; }

int exit_code_of(const launch_options& options) {
  return shell_exit_code(wait_for_child(launch_process(options)).value());
}

TEST_CASE("process_launcher: a child gets its files, folder and variables") {
  const test::temporary_directory home;
  std::ofstream{home / "in"} << "input\n";
  std::ofstream{home / "out"} << "earlier ";
  auto options = script("read word; echo $word $PATH *; exit 3");
  options.environment = {"PATH=/replaced"};
  options.files = {home / "in", home / "out"};
  options.folder = home.path();
  CHECK(exit_code_of(options) == 3);
  std::string line;
  std::getline(std::ifstream{home / "out"}, line);
  CHECK(line == "earlier input /replaced in out");
}

TEST_CASE("process_launcher: a missing program is an error, or an exit code on request") {
  launch_options options{.arguments = {"/no/program"}};
  for (const bool closes : {false, true}) {
    options.closes_other_files = closes;
    CHECK_THROWS_WITH_AS(launch_process(options),
                         "cannot start a process: No such file or directory", std::system_error);
  }
  options.fails_by_exit_code = true;
  CHECK(exit_code_of(options) == 127);
}

TEST_CASE("process_launcher: other descriptors are closed on request") {
  const int other = ::fcntl(STDERR_FILENO, F_DUPFD, 20);
  auto options = script("test -L /proc/self/fd/" + std::to_string(other));
  CHECK(exit_code_of(options) == 0);
  options.closes_other_files = true;
  CHECK(exit_code_of(options) == 1);
  ::close(other);
}

TEST_CASE("process_launcher: an ignored signal gets its default action only in the child") {
  const auto former = std::signal(SIGUSR2, SIG_IGN);
  auto options = script("kill -USR2 $$");
  CHECK(exit_code_of(options) == 0);
  options.default_signals = {SIGUSR2};
  CHECK(exit_code_of(options) == 128 + SIGUSR2);
  const bool is_still_ignored = std::signal(SIGUSR2, former) == SIG_IGN;
  CHECK(is_still_ignored);
}

TEST_CASE("process_launcher: a child blocks no signal unless it inherits the mask") {
  sigset_t blocked, former;
  ::sigemptyset(&blocked);
  ::sigaddset(&blocked, SIGUSR2);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &former);
  launch_options options{.arguments = {"grep", "-q", "SigBlk:.0*$", "/proc/self/status"}};
  CHECK(exit_code_of(options) == 0);
  options.inherits_signal_mask = true;
  CHECK(exit_code_of(options) == 1);
  ::pthread_sigmask(SIG_SETMASK, &former, nullptr);
}

TEST_CASE("process_launcher: a child in its own session dies with the thread that started it") {
  auto options = script("exec sleep 60");
  options.group = child_group::new_session;
  options.dies_with_parent = true;
  pid_t child = 0, session = 0;
  std::thread{[&] {
    child = launch_process(options);
    session = ::getsid(child);
  }}.join();
  CHECK(session == child);
  CHECK(shell_exit_code(wait_for_child(child).value()) == 128 + SIGKILL);
  CHECK_FALSE(wait_for_child(child).has_value());
}

} // namespace process_launcher_test

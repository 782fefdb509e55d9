#include <chrono>
#include <csignal>
#include <doctest/doctest.h>
#include <fstream>
#include <poll.h>

#include "runtime/testing/scenario/real/story_process.hpp"
#include "support/child_process.hpp"

namespace story_process_test {

using cafmq::scenario::growing_file;
using cafmq::scenario::story_process;

namespace {

struct shell {
  cafmq::test::temporary_directory folder;

  story_process run(const std::string& script) const {
    return {{"/bin/sh", "-c", script}, folder.path(), {folder / "out", folder / "err"}};
  }
  /// Waits for the end of a process, within reason.
  static bool has_ended(story_process& process) {
    pollfd entry{process.end_signal(), POLLIN, 0};
    return ::poll(&entry, 1, 10'000) == 1 && !process.is_running();
  }
};

} // namespace

TEST_CASE_FIXTURE(shell, "story_process: it hears what it is told, and its output is kept") {
  auto process = run("read word; echo heard $word; pwd; exit 3");
  CHECK(process.is_running());
  process.tell("begin");
  REQUIRE(has_ended(process));
  CHECK(process.ending() == "with exit code 3");
  growing_file output{folder / "out"};
  CHECK(output.new_lines() == std::vector<std::string>{"heard begin", folder.path()});
}

TEST_CASE_FIXTURE(shell, "story_process: a frozen one can be killed") {
  auto process = run("read word");
  process.signal(SIGSTOP);
  process.kill();
  CHECK_FALSE(process.is_running());
  CHECK(process.ending() == "by signal 9");
}

TEST_CASE_FIXTURE(shell, "story_process: a program that is not there ends at once") {
  story_process process{{"/no/program"}, folder.path(), {folder / "out", folder / "err"}};
  REQUIRE(has_ended(process));
  CHECK(process.ending() == "with exit code 127");
}

TEST_CASE_FIXTURE(shell, "growing_file: a half line waits for its end") {
  growing_file file{folder / "out"};
  CHECK(file.new_lines().empty()); // not even there
  std::ofstream out{folder / "out"};
  out << "one\ntw" << std::flush;
  CHECK(file.new_lines() == std::vector<std::string>{"one"});
  CHECK(file.new_lines().empty());
  out << "o\n" << std::flush;
  CHECK(file.new_lines() == std::vector<std::string>{"two"});
}

} // namespace story_process_test

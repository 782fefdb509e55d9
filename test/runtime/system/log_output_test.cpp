#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include "runtime/system/log_output.hpp"

namespace log_output_test {

using cafmq::log_output;

struct test_pipe {
  test_pipe() { REQUIRE(::pipe2(ends, O_CLOEXEC) == 0); }
  ~test_pipe() { ::close(ends[0]); }

  /// The output closes the writing end.
  int writing_end() const { return ends[1]; }

  std::string read_until(char last) const {
    std::string text;
    char part[4'096];
    while (!text.ends_with(last)) {
      const auto count = ::read(ends[0], part, sizeof part);
      REQUIRE(count > 0);
      text.append(part, static_cast<std::size_t>(count));
    }
    return text;
  }

  int ends[2]{};
};

std::string notice(std::int64_t dropped) { return "#" + std::to_string(dropped) + "!"; }

TEST_CASE("log_output: a pipe that nobody reads costs lines, and each of them is counted") {
  for (const int flags : {0, O_NONBLOCK}) {
    const test_pipe pipe;
    ::fcntl(pipe.writing_end(), F_SETFL, flags);
    log_output output{pipe.writing_end(), notice};
    const auto line = std::string(1'023, 'x') + "\n";
    const auto count = 2 * log_output::buffered_bytes_max / line.size();
    for (std::size_t i = 0; i < count; ++i)
      output.write(line);
    const auto text = pipe.read_until('!');
    const auto written = text.find('#') / line.size();
    CHECK(written >= count / 2);
    CHECK(text.substr(written * line.size()) == notice(static_cast<std::int64_t>(count - written)));
  }
}

TEST_CASE("log_output: lines that a full disk refuses are reported in the next file") {
  const test_pipe pipe;
  log_output output{::open("/dev/full", O_WRONLY | O_CLOEXEC), notice};
  output.write("first\n");
  output.replace(pipe.writing_end());
  output.write("second.");
  // On a busy machine the first line may still be buffered when the file is replaced.
  char first = 0;
  REQUIRE(::read(pipe.ends[0], &first, 1) == 1);
  if (first == 'f')
    CHECK(pipe.read_until('.') == "irst\nsecond.");
  else
    CHECK(pipe.read_until('!') == "econd.#1!");
}

} // namespace log_output_test

#include "runtime/cli/spoken_log.hpp"

#include <cstdio>
#include <mutex>
#include <unistd.h>

#include "runtime/format/printable.hpp"

namespace cafmq::program {

void say(const std::string& sentence) {
  static std::mutex mutex;
  static std::string last;
  static const bool is_terminal = ::isatty(STDERR_FILENO) == 1;
  std::lock_guard lock{mutex};
  if (sentence == last) return;
  last = sentence;
  std::fprintf(stderr, "%scafmq: %s\n", is_terminal ? "\r\033[K" : "",
               printable_line(sentence).c_str());
}

client_callbacks spoken_log() {
  return {.log =
            [](const log_line& line) {
              if (line.level >= log::level::warn) say(line.text);
            },
          .event = {}};
}

} // namespace cafmq::program

#include "runtime/cli/terminal/live_view.hpp"

#include <cstdio>
#include <sys/ioctl.h>
#include <unistd.h>

#include "runtime/format/printable.hpp"

namespace cafmq {

namespace {

// What terminals do on these bytes (ECMA-48, xterm).
constexpr const char* begin_own_screen =
  "\033[?1049h\033[?25l\033[?7l"; // no cursor, long lines cut
constexpr const char* end_own_screen = "\033[?7h\033[?25h\033[?1049l";
constexpr const char* go_home = "\033[H";
constexpr const char* wipe_rest_of_line = "\033[K";
constexpr const char* wipe_rest_of_screen = "\033[J";

bool write(const std::string& text) {
  return std::fwrite(text.data(), 1, text.size(), stdout) == text.size()
         && std::fflush(stdout) == 0;
}

int screen_lines() {
  constexpr int lines_unknown = 24;
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row
                                                                           : lines_unknown;
}

} // namespace

live_view::live_view() : is_terminal_(::isatty(STDOUT_FILENO) == 1) {
  if (is_terminal_) write(begin_own_screen);
}

live_view::~live_view() {
  if (is_terminal_) write(end_own_screen + last_);
}

bool live_view::show(const std::string& text) {
  last_ = printable_lines(text);
  if (!is_terminal_) return write(last_ + "\n");
  std::string screen = go_home;
  int room = screen_lines() - 1; // the last line's end would scroll
  for (const char c : last_) {
    if (c != '\n') {
      screen += c;
      continue;
    }
    screen += wipe_rest_of_line;
    if (--room == 0) break;
    screen += c;
  }
  return write(screen + wipe_rest_of_screen);
}

} // namespace cafmq

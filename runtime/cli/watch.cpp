#include "runtime/cli/watch.hpp"

#include <algorithm>
#include <chrono>

#include "runtime/cli/terminal/live_view.hpp"

namespace cafmq::program {

exit_code watch(stop_signal& stop, const std::function<std::string()>& look) {
  live_view view;
  for (auto next = std::chrono::steady_clock::now(); !stop.wait_until(next);) {
    std::string text;
    try {
      text = look();
    } catch (const command_failed& problem) {
      text = std::string{"cafmq: "} + problem.what() + "\n";
    }
    if (!view.show(text)) break;
    next = std::max(next + std::chrono::seconds{1}, std::chrono::steady_clock::now());
  }
  return exit_code::ok;
}

} // namespace cafmq::program

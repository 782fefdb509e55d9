#pragma once

#include <functional>
#include <string>

#include "runtime/cli/command.hpp"
#include "runtime/cli/stop_signal.hpp"

namespace cafmq::program {

/// Shows what `look` returns, anew each second, until the user presses Ctrl-C. What goes wrong
/// meanwhile is shown in its place, since it may pass. Make `stop` before the first other thread
/// starts: before `open_admin`.
exit_code watch(stop_signal& stop, const std::function<std::string()>& look);

} // namespace cafmq::program

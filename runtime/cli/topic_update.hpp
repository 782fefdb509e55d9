#pragma once

#include <functional>

#include "runtime/cli/command.hpp"
#include "runtime/cli/stop_signal.hpp"

namespace cafmq::program {

/// Repeats `update`, an `admin::update_topic`, until no queue that is to go holds messages that
/// somebody still has to consume, and shows how far that is. Throws command_failed (not_found) when
/// nobody consumes them, or when the user stops it; the same command goes on from there. Make
/// `stop` before the first other thread starts.
changed_topic update_until_complete(stop_signal& stop,
                                    const std::function<changed_topic()>& update);

} // namespace cafmq::program

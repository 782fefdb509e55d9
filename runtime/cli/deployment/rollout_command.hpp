#pragma once

#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// `cluster` is the command that it belongs to.
void add_rollout_command(CLI::App& cluster, action& chosen);

} // namespace cafmq::program

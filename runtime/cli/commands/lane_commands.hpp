#pragma once

#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// Below `cafmq group`.
void add_lane_commands(CLI::App& group, action& chosen);

} // namespace cafmq::program

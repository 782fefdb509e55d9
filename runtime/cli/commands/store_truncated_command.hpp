#pragma once

#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// `store` is the command that it belongs to.
void add_truncated_command(CLI::App& store, action& chosen);

} // namespace cafmq::program

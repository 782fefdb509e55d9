#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "config/client_config.hpp"

namespace cafmq::web {

/// What a command has done.
struct command_end {
  int code =
    -1; ///< as a shell shows it; -1: it was ended, because it took too long or too much memory
  std::string output;
  std::string errors;
};

/// Why the pages may not run this command; empty: they may. The pages change a cluster with the
/// program's own commands, so that both say and do the same.
std::string refusal_of(const std::vector<std::string>& command);

/// Runs this very program with `command`, for the cluster that `client` reaches. Throws
/// std::runtime_error when it cannot be started.
command_end run_command(const std::vector<std::string>& command, const client_config& client,
                        const std::string& input, std::chrono::milliseconds limit);

} // namespace cafmq::web

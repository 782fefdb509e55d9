#pragma once

#include "runtime/cli/command.hpp"

namespace cafmq::program {

void add_user_commands(CLI::App& app, action& chosen);
void add_acl_commands(CLI::App& app, action& chosen);

} // namespace cafmq::program

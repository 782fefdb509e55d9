#pragma once

#include "runtime/admin/redelivery.hpp"
#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// Adds --key, --tags, --filter, --begin, --end and --count.
void add_choice_options(CLI::App& command, administration::message_choice& choice);

/// `message redeliver`.
void add_redeliver_command(CLI::App& message, action& chosen);

} // namespace cafmq::program

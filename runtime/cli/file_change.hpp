#pragma once

#include "runtime/cli/change_command.hpp"

// Plans for the commands that change files and stores, and so have no options of a client.

namespace cafmq::program {

struct plan_flags {
  bool dry_run = false;
  bool yes = false;
};

/// Adds --dry-run and --yes.
void add_plan_flags(CLI::App& command, plan_flags& flags);

/// As `run_change`. The planner may also throw command_failed.
exit_code run_file_change(const plan_flags& flags, bool as_json, const change_planner& planner);

/// The result of a change that has begun to write, and then failed. A repeat completes it.
change_result interrupted_change(failure why);

} // namespace cafmq::program

#pragma once

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// Options of every command that changes a cluster.
struct change_options : client_options {
  bool dry_run = false;
  bool yes = false;
};

/// Adds --dry-run, --yes and the options of every client command.
void add_change_options(CLI::App& command, change_options& options);

/// Shows the plan, asks on a terminal before a loss, applies it, and prints the result. With
/// --json, the first object also has the keys `plan` and `result`. Throws command_failed.
exit_code run_change(const change_options& options, const change_planner& planner);

} // namespace cafmq::program

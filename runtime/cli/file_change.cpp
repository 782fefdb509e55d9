#include "runtime/cli/file_change.hpp"

#include <CLI/CLI.hpp>
#include <utility>

namespace cafmq::program {

void add_plan_flags(CLI::App& command, plan_flags& flags) {
  command.add_flag("--dry-run", flags.dry_run, "Show the plan, and change nothing");
  command.add_flag("-y,--yes", flags.yes, "On a terminal, do not ask before a loss");
}

exit_code run_file_change(const plan_flags& flags, bool as_json, const change_planner& planner) {
  change_options options;
  options.json = as_json;
  options.dry_run = flags.dry_run;
  options.yes = flags.yes;
  return run_change(options, planner);
}

change_result interrupted_change(failure why) {
  return {.brokers = {{.state = change_state::partly_done}}, .error = std::move(why)};
}

} // namespace cafmq::program

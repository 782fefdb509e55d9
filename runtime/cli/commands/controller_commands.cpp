#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/admin/changes/replica_plans.hpp"
#include "runtime/cli/change_command.hpp"

namespace cafmq::program {

namespace {

struct controller_options : change_options {
  std::vector<std::string> added;
  std::vector<std::string> removed;
};

exit_code change_controller_set(const controller_options& options) {
  auto cluster = open_admin(options);
  return run_change(
    options, [&] { return plan_controller_change(cluster, options.added, options.removed); });
}

} // namespace

void add_controller_commands(CLI::App& cluster, action& chosen) {
  auto* controller = cluster.add_subcommand(
    "controller", "Add, replace and remove controllers while the cluster runs");
  controller->require_subcommand(1);
  auto options = std::make_shared<controller_options>();

  auto* add =
    controller->add_subcommand("add", "Add controllers that run with controllerJoin=true");
  add->add_option("ADDRESS", options->added, "HOST:PORT of each")->required();
  auto* replace =
    controller->add_subcommand("replace", "Replace a controller, running or failed, in one step");
  replace->add_option("OLD", options->removed, "HOST:PORT of the controller to replace")
    ->required()
    ->expected(1)
    ->allow_extra_args(false);
  replace
    ->add_option("NEW", options->added,
                 "HOST:PORT of a controller that runs with controllerJoin=true")
    ->required()
    ->expected(1)
    ->allow_extra_args(false);
  auto* remove = controller->add_subcommand("remove", "Remove controllers, running or failed");
  remove->add_option("ADDRESS", options->removed, "HOST:PORT of each")->required();

  for (auto* command : {add, replace, remove}) {
    add_change_options(*command, *options);
    command->footer("A majority of the current controllers and all of the new set must be running. "
                    "The command can be repeated.");
    command->callback(
      [&chosen, options] { chosen = [options] { return change_controller_set(*options); }; });
  }
}

} // namespace cafmq::program

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "runtime/cli/command.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct controller_options : client_options {
  std::vector<std::string> added;
  std::vector<std::string> removed;
};

exit_code change_controller_set(const controller_options& options) {
  const auto now =
    value_or_fail(open_admin(options).change_controllers(options.added, options.removed));
  text_table table{{"controller", "address"}};
  for (const auto& one : now.members) {
    table.add({std::to_string(one.id), one.address});
    if (options.json)
      print(json_line{}
              .number("controllerId", one.id)
              .text("address", one.address)
              .number("generation", now.generation)
              .str()
            + "\n");
  }
  if (!options.json)
    print(table.render() + (options.removed.empty() ? "" : "Removed controllers can be stopped. ")
          + "Running brokers have stored this set; write it into broker.controllerAddr for new "
            "ones.\n");
  if (now.members.size() % 2 == 0)
    std::fputs("cafmq: an even number of controllers tolerates no more failures than one fewer\n",
               stderr);
  return exit_code::ok;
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
    add_client_options(*command, *options);
    command->footer("A majority of the current controllers and all of the new set must be running. "
                    "The command can be repeated.");
    command->callback(
      [&chosen, options] { chosen = [options] { return change_controller_set(*options); }; });
  }
}

} // namespace cafmq::program

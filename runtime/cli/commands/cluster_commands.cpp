#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/admin/changes/replica_plans.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/deployment/cluster_init_command.hpp"
#include "runtime/cli/deployment/rollout_command.hpp"

namespace cafmq::program {

namespace {

struct broker_options : change_options {
  std::string broker;
  std::int64_t member = 0; ///< the one to promote
  bool force = false;
  std::string address;
};

exit_code forget_broker(const broker_options& options) {
  auto cluster = open_admin(options);
  return run_change(options,
                    [&] { return plan_forgetting(cluster, {options.broker}, options.address); });
}

exit_code promote(const broker_options& options) {
  auto cluster = open_admin(options);
  const master_choice wanted{{options.broker}, options.member, options.force, options.address};
  return run_change(options, [&] { return plan_master_change(cluster, wanted); });
}

} // namespace

void add_cluster_commands(CLI::App& app, action& chosen) {
  auto* cluster = app.add_subcommand(
    "cluster", "Set up, inspect or change a cluster, or run one on this machine");
  cluster->require_subcommand(1);
  add_cluster_init_command(*cluster, chosen);
  add_rollout_command(*cluster, chosen);
  add_cluster_show_command(*cluster, chosen);
  auto options = std::make_shared<broker_options>();

  auto* forget = cluster->add_subcommand(
    "forget", "Forget the missing, stopped or drained replicas of a broker name");
  forget->add_option("BROKER", options->broker, "The broker name")->required();
  forget->add_option("--at", options->address, "Only the replica at this address")
    ->type_name("HOST:PORT");
  add_change_options(*forget, *options);
  forget->footer("Exits with 1 if a name server does not respond, because it keeps the broker.");
  forget->callback([&chosen, options] { chosen = [options] { return forget_broker(*options); }; });

  auto* change =
    cluster->add_subcommand("promote", "Promote a slave to master, without losing a message");
  change->add_option("BROKER-NAME", options->broker, "The broker name")->required();
  change->add_option("ID", options->member, "The brokerId of the slave, as cluster show lists it")
    ->required();
  auto* force = change->add_flag(
    "--force", options->force,
    "Promote this replica although it may lack messages; the others set aside what it lacks");
  change
    ->add_option("--at", options->address,
                 "The replica's address, if cluster show does not list it yet")
    ->type_name("HOST:PORT")
    ->needs(force);
  add_change_options(*change, *options);
  change->footer("Needs controllers (broker.controllerAddr), and a slave that is in sync. "
                 "Producers and consumers switch automatically.\n"
                 "Use --force only when cluster show, doctor or a log asks for a decision. Without "
                 "controllers it lets the master (id 0) stop waiting for its slaves.");
  change->callback([&chosen, options] { chosen = [options] { return promote(*options); }; });

  add_drain_command(*cluster, chosen);
  add_controller_commands(*cluster, chosen);
  add_local_cluster_commands(*cluster, chosen);
}

} // namespace cafmq::program

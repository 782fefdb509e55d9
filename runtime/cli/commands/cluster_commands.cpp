#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/cli/command.hpp"
#include "runtime/cli/deployment/cluster_init_command.hpp"
#include "runtime/cli/deployment/rollout_command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq::program {

namespace {

struct broker_options : client_options {
  std::string broker;
  std::int64_t member = 0; ///< the one to promote
  bool force = false;
  std::string address;
};

exit_code forget_broker(const broker_options& options) {
  const auto forgotten = value_or_fail(open_admin(options).forget_broker({options.broker}));
  if (options.json)
    print(json_line{}
            .text("cluster", forgotten.cluster.value)
            .text("brokerName", forgotten.broker.value)
            .number("brokerId", forgotten.broker_id)
            .text("address", forgotten.address)
            .text("problem", missing_text(forgotten.missing_ms))
            .number("missingMs", forgotten.missing_ms)
            .str()
          + "\n");
  else
    print("forgot " + options.broker + " at " + forgotten.address
          + "; if it starts again, it rejoins with all its messages\n");
  return exit_code::ok;
}

/// The controllers do not report whether they balance, but they never do with one broker name.
void explain_pin(admin& cluster, const broker_name& promoted) {
  const auto brokers = cluster.brokers();
  const auto is_other = [&](const broker_info& one) { return one.name != promoted; };
  if (brokers && std::ranges::any_of(*brokers, is_other))
    say(
      "if controller.balanceMasters is on, this master is now pinned: balancing does not move it");
}

exit_code promote(const broker_options& options) {
  auto cluster = open_admin(options);
  const auto done = value_or_fail(
    options.force ? cluster.force_promote({options.broker}, options.member, options.address)
                  : cluster.promote({options.broker}, options.member));
  if (options.json) {
    print(json_line{}
            .text("brokerName", done.now.broker.value)
            .number("master", done.now.master)
            .text("address", done.now.address)
            .number("epoch", done.now.epoch)
            .number("pauseMs", done.pause.count())
            .flag("wasMaster", done.was_master)
            .str()
          + "\n");
    return exit_code::ok;
  }
  const auto who = "replica " + std::to_string(done.now.master) + " at " + done.now.address;
  print(done.was_master
          ? who + " is already the master of " + options.broker + "\n"
          : who + " is the master of " + options.broker + " now; sends were paused for at most "
              + std::to_string(done.pause.count()) + " ms\n");
  if (options.force)
    print("It may lack acknowledged messages. Other replicas set those aside when they follow it; "
          "cafmq doctor then names their stores.\n");
  explain_pin(cluster, done.now.broker);
  return exit_code::ok;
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
  add_client_options(*forget, *options);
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
  add_client_options(*change, *options);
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

#include <CLI/CLI.hpp>
#include <memory>
#include <sstream>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "runtime/admin/reports/drain_report.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/loss_prompt.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

struct drain_options : client_options {
  std::string broker;
  std::string target;
  bool drop_unread = false;
  bool no_wait = false;
  bool cancel = false;
  bool yes = false;
};

std::int64_t unread_of(const drain_status& status) {
  std::int64_t sum = 0;
  for (const auto& one : status.unread)
    sum += one.messages;
  return sum;
}

void print_drain(const drain_options& options, const drain_status& status, bool can_stop) {
  if (!options.json)
    return print(options.broker + ": " + printable_line(drain_text(status)) + "\n");
  print(json_line{}
          .text("brokerName", options.broker)
          .text("target", status.target.value)
          .text("phase", name_of(status.phase))
          .number("moved", status.moved)
          .number("delayed", status.delayed)
          .number("openTransactions", status.open_transactions)
          .number("parkedTransactions", status.parked_transactions)
          .number("unread", unread_of(status))
          .text("problem", status.problem)
          .flag("canStop", can_stop)
          .str()
        + "\n");
}

constexpr const char* retired_key = "broker.retiredBrokers";

/// The setting retiredBrokers of a running replica of the broker.
result<std::string> retired_brokers_at(admin& cluster, const std::string& broker) {
  result<std::string> found = failure{errc::broker_not_exist, "broker " + broker + " is offline"};
  for (const auto& one : value_or_fail(cluster.brokers())) {
    if (one.name.value != broker) continue;
    const auto settings = cluster.settings(one);
    if (settings) return setting_in(*settings, retired_key).value_or("");
    found = settings.error();
  }
  return found;
}

/// A drained broker with its own name in retiredBrokers leaves the layouts of its topics although
/// it has unread messages. `list`: the present value.
void set_retired(admin& cluster, const std::string& broker, std::string list, bool is_retired) {
  if (is_retired_by(list, {broker}) == is_retired) return;
  std::erase(list, ' ');
  std::istringstream names{list};
  auto wanted = is_retired ? broker : std::string{};
  for (std::string name; std::getline(names, name, ',');)
    if (!name.empty() && name != broker) wanted += (wanted.empty() ? "" : ",") + name;
  value_or_fail(cluster.change_settings({{retired_key + ("=" + wanted)}}, {.broker = broker}));
}

void give_up_unread(const drain_options& options, admin& cluster, const drain_status& status) {
  confirm_loss(std::to_string(unread_of(status))
                 + " unread messages, counted once per group, will be lost with " + options.broker,
               options.yes);
  set_retired(cluster, options.broker, value_or_fail(retired_brokers_at(cluster, options.broker)),
              true);
}

exit_code watch_drain(const drain_options& options, admin& cluster, stop_signal& stop) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds between_looks{250};
  constexpr std::chrono::seconds between_lines{2};
  std::string shown;
  bool is_given_up = false;
  for (auto next_line = clock::now();;) {
    const auto found = cluster.drain_progress({options.broker});
    if (!found && found.error().code == errc::no_permission) throw failed_command(found.error());
    // The drain goes on at the next master.
    const auto status = found ? *found : drain_status{.problem = found.error().sentence};
    if (found && status.phase == drain_phase::none)
      throw command_failed(exit_code::failed, "the master of " + options.broker
                                                + " is not being drained; repeat the command");
    const bool can_stop = options.drop_unread ? status.is_settled : is_drained(status);
    if (can_stop && !status.unread.empty() && !is_given_up) {
      give_up_unread(options, cluster, status);
      is_given_up = true;
      continue; // the drain is settled again when the other brokers have stored the new layouts
    }
    if (can_stop || (drain_text(status) != shown && clock::now() >= next_line)) {
      print_drain(options, status, can_stop);
      shown = drain_text(status);
      next_line = clock::now() + between_lines;
    }
    if (can_stop && !options.json)
      print(options.broker + " can be stopped; " + std::to_string(status.moved)
            + " messages were moved to " + status.target.value
            + (status.unread.empty() ? ". If it has controllers, then run" : ". Then run")
            + " cafmq cluster forget " + options.broker + "\n");
    if (can_stop) return exit_code::ok;
    if (options.no_wait) return exit_code::ok;
    if (stop.wait_until(clock::now() + between_looks))
      throw command_failed(exit_code::not_found,
                           "the broker continues draining; repeat the command to see when it can "
                           "be stopped, or add --cancel");
  }
}

exit_code drain_broker(const drain_options& options) {
  stop_signal stop;
  auto cluster = open_admin(options);
  if (options.cancel) {
    value_or_fail(cluster.cancel_drain({options.broker}));
    if (const auto retired = retired_brokers_at(cluster, options.broker))
      set_retired(cluster, options.broker, *retired, false);
    print(options.json
            ? json_line{}.text("brokerName", options.broker).text("phase", "none").str() + "\n"
            : options.broker + " is no longer being drained; what was moved stays at its target\n");
    return exit_code::ok;
  }
  value_or_fail(cluster.drain({options.broker}, {options.target}));
  return watch_drain(options, cluster, stop);
}

} // namespace

void add_drain_command(CLI::App& cluster, action& chosen) {
  auto options = std::make_shared<drain_options>();
  auto* drain = cluster.add_subcommand("drain", "Retire a broker without losing a message");
  drain->add_option("BROKER", options->broker, "The broker name")->required();
  auto* target = drain
                   ->add_option("--to", options->target,
                                "The broker that takes over timers, retries and dead letters; by "
                                "default another one of its cluster")
                   ->type_name("BROKER");
  drain->add_flag("--drop-unread", options->drop_unread,
                  "Do not wait for messages that consumers have not read");
  drain->add_flag("--no-wait", options->no_wait, "Start the drain or show its state, and exit");
  drain
    ->add_flag("--cancel", options->cancel,
               "Cancel the drain, so that the broker accepts sends again")
    ->excludes(target);
  add_yes_flag(*drain, options->yes);
  add_client_options(*drain, *options);
  drain->footer(
    "The broker leaves the write routes, and refuses sends after drainGracePeriod. It then moves "
    "its pending messages, and the command waits for consumers and open transactions.\n"
    "The drain continues if the command is interrupted, and after a restart or failover. Without "
    "--no-wait, it exits with 0 only when the broker can be stopped.");
  drain->callback([&chosen, options] { chosen = [options] { return drain_broker(*options); }; });
}

} // namespace cafmq::program

#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/broker_drain.hpp"
#include "runtime/admin/changes/drain_changes.hpp"
#include "runtime/admin/reports/drain_report.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/stop_signal.hpp"

namespace cafmq::program {

namespace {

struct drain_options : change_options {
  std::string broker;
  std::string target;
  bool drop_unread = false;
  bool no_wait = false;
  bool cancel = false;
};

/// Prints the state whenever it changes. Returns when the broker can be stopped, or, unless they
/// are dropped already, when only the unread messages of --drop-unread are left.
drain_status watch_drain(const drain_options& options, admin& cluster, stop_signal& stop,
                         bool has_dropped) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds between_lines{2};
  std::string shown;
  auto next_line = clock::now() + between_lines;
  const auto is_enough = [&](const drain_status& status) {
    const bool can_stop = has_dropped ? status.is_settled : is_drained(status);
    if (!can_stop && options.drop_unread && status.is_settled) return true;
    if (can_stop || (drain_text(status) != shown && clock::now() >= next_line)) {
      print(options.json ? drain_json({options.broker}, status, can_stop) + "\n"
                         : drain_lines({options.broker}, status, can_stop));
      shown = drain_text(status);
      next_line = clock::now() + between_lines;
    }
    if (!can_stop && stop.requested())
      throw command_failed(exit_code::not_found,
                           "the broker continues draining; repeat the command to see when it can "
                           "be stopped, or add --cancel");
    return can_stop;
  };
  return value_or_fail(result_of([&] {
    return administration::await_drain(requests_of(cluster), {options.broker}, is_enough);
  }));
}

exit_code drain_broker(drain_options options) {
  stop_signal stop;
  auto cluster = open_admin(options);
  const broker_name broker{options.broker};
  if (options.cancel)
    return run_change(options, [&] { return plan_drain_cancellation(cluster, broker); });
  std::int64_t shown_loss = 0;
  drain_start started;
  const auto planner = [&] {
    auto change = plan_drain(cluster, {broker, {options.target}, options.drop_unread}, &started);
    if (change.plan.has_loss()) shown_loss = change.plan.losses.front().count.value_or(0);
    return change;
  };
  while (true) {
    const auto code = run_change(options, planner);
    if (code != exit_code::ok || options.dry_run || options.no_wait || started.can_stop)
      return code;
    const auto status = watch_drain(options, cluster, stop, started.has_dropped);
    if (started.has_dropped || is_drained(status)) return exit_code::ok;
    options.yes = options.yes || unread_of(status) <= shown_loss; // else it asks again
  }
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
  add_change_options(*drain, *options);
  drain->footer(
    "The broker leaves the write routes, and refuses sends after drainGracePeriod. It then moves "
    "its pending messages, and the command waits for consumers and open transactions.\n"
    "The drain continues if the command is interrupted, and after a restart or failover. Without "
    "--no-wait, it exits with 0 only when the broker can be stopped.");
  drain->callback([&chosen, options] { chosen = [options] { return drain_broker(*options); }; });
}

} // namespace cafmq::program

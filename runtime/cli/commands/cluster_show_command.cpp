#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "runtime/admin/reports/checkup.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/reports/site_report.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/watch.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/sparkline.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct show_options : client_options {
  bool watch = false;
};

wall_time_ms wall_time() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::string serving_text(const broker_report& one, const cluster_report& report) {
  const auto refusal = refusal_of(one, report);
  return refusal.empty() ? "serving" : refusal;
}

std::string table_of(const cluster_report& report) {
  constexpr std::size_t columns = 14;
  text_table table{{"cluster", "broker", "id", "address", "version", "topics", "queues", "groups",
                    "in", "out", "delayed", "transactions", "log", "state"}};
  for (const auto& [broker, status] : report.brokers) {
    std::vector<std::string> row{broker.cluster.value, broker.name.value,
                                 std::to_string(replica_id(broker_report{broker, status}, report)),
                                 broker.address};
    if (status)
      row.insert(row.end(), {status->version, grouped(status->topics), grouped(status->queues),
                             grouped(status->groups), grouped(status->messages_in.total),
                             grouped(status->messages_out.total), grouped(status->scheduled),
                             grouped(status->transactions),
                             readable_bytes(status->store.log_max - status->store.log_min)});
    row.resize(columns - 1);
    row.push_back(!status ? status.message() : serving_text({broker, status}, report));
    table.add(std::move(row));
  }
  for (const auto& broker : report.missing) {
    std::vector<std::string> row{broker.cluster.value, broker.broker.value,
                                 std::to_string(replica_id(broker, report)), broker.address};
    row.resize(columns - 1);
    row.push_back(missing_text(broker.missing_ms));
    table.add(std::move(row));
  }
  for (const auto& replica : stopped_replicas_of(report)) {
    std::vector<std::string> row{"", replica.broker.value, std::to_string(replica.id),
                                 replica.address};
    row.resize(columns - 1);
    row.push_back(state_text(replica));
    table.add(std::move(row));
  }
  return table.render();
}

constexpr auto no_broker_text =
  "no broker is registered; start one, or run cafmq doctor if some are running\n";

/// What an operator has to do; empty: nothing.
std::string advice_for(const cluster_report& report) {
  std::string text;
  for (const auto& problem : problems_of(report))
    text += printable_line(problem) + "\n";
  if (!report.missing.empty() && std::ranges::none_of(report.brokers, [](const auto& one) {
        return one.status.has_value();
      }))
    text += "no broker responds, so the controllers and any other replicas are unknown\n";
  return text;
}

std::string text_of(const cluster_report& report) {
  if (report.brokers.empty() && report.missing.empty())
    return report.sites.empty()
             ? no_broker_text + ("\n" + name_server_drawing(report))
             : site_drawing(report) + name_server_drawing(report) + advice_for(report);
  auto text = replication_drawing(report, wall_time());
  if (!text.empty()) text += "\n";
  return text + table_of(report) + "\n" + site_drawing(report) + name_server_drawing(report)
         + advice_for(report);
}

exit_code show_cluster(const show_options& options) {
  auto cluster = open_admin(options);
  const auto report = value_or_fail(look_at(cluster));
  if (options.json) {
    const auto servers = name_servers_of(report);
    for (const auto& one : report.brokers)
      print(json_of(one, servers) + "\n");
    for (const auto& one : report.missing)
      print(json_of(one) + "\n");
    const auto stopped = stopped_replicas_of(report);
    for (const auto& one : report.controllers)
      print(json_of(one, stopped) + "\n");
    for (const auto& one : report.sites)
      if (!one.role.is_active) print(json_of(one) + "\n");
  } else {
    print(text_of(report));
  }
  return is_well(report) ? exit_code::ok : exit_code::failed;
}

/// How fast messages come to a broker and leave it.
struct traffic {
  rate_history in;
  rate_history out;
};

std::string text_of(const cluster_report& report, std::map<std::string, traffic>& known) {
  constexpr std::size_t chart_columns = 20;
  text_table table{{"broker", "address", "in/s", "", "out/s", "", "state"}};
  const auto now = std::chrono::steady_clock::now();
  for (const auto& [broker, status] : report.brokers) {
    auto& [in, out] = known[broker.address];
    if (status) {
      in.add(status->messages_in.total, now);
      out.add(status->messages_out.total, now);
    }
    const std::string state = !status ? "not responding" : serving_text({broker, status}, report);
    table.add({broker.name.value, broker.address, status ? grouped(in.latest()) : "-",
               sparkline(in.rates(), chart_columns), status ? grouped(out.latest()) : "-",
               sparkline(out.rates(), chart_columns), state});
  }
  for (const auto& broker : report.missing)
    table.add(
      {broker.broker.value, broker.address, "-", "", "-", "", missing_text(broker.missing_ms)});
  auto drawing = replication_drawing(report, wall_time());
  if (!drawing.empty()) drawing += "\n";
  return drawing + (table.empty() ? no_broker_text : table.render()) + "\n" + site_drawing(report)
         + name_server_drawing(report) + advice_for(report)
         + "\nmessages per second; Ctrl-C exits\n";
}

exit_code watch_cluster(const show_options& options) {
  stop_signal stop;
  auto cluster = open_admin(options);
  std::map<std::string, traffic> known; // by address
  return watch(stop, [&] { return text_of(value_or_fail(look_at(cluster)), known); });
}

} // namespace

void add_cluster_show_command(CLI::App& cluster, action& chosen) {
  auto options = std::make_shared<show_options>();
  auto* show = cluster.add_subcommand(
    "show", "Show all brokers with their roles and replication lag, and the name servers");
  add_client_options(*show, *options);
  show->add_flag("--watch", options->watch, "Show replication and traffic, refreshed every second")
    ->excludes("--json");
  show->footer("Exits with 1 if there is no broker, if a broker is missing or does not respond, or "
               "if a broker name has no master or its store refuses messages.");
  show->callback([&chosen, options] {
    chosen = [options] {
      return options->watch ? watch_cluster(*options) : show_cluster(*options);
    };
  });
}

} // namespace cafmq::program

#include "runtime/cli/local_cluster/rolling_restart.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "config/config_reader.hpp"
#include "runtime/admin/node_restart.hpp"
#include "runtime/admin/restart_rules.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/local_cluster/background_process.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/net/tls_dial.hpp"
#include "runtime/system/process_launcher.hpp"

namespace cafmq::program {

namespace {

using trial_node = local_cluster::node;
using node_result = local_cluster::node_result;

/// A slave may have much to copy.
constexpr std::chrono::seconds catch_up_limit{120};

/// Such a node responds to no request of this release, so this runs the program of its process,
/// unless that is another user's.
void refuse_release_1(const local_cluster& cluster, const std::vector<trial_node>& nodes) {
  const char* query = R"(test -O "$0" && "$0/exe" --version | grep -q '^1[.]')";
  for (const auto& one : nodes) {
    const auto running = background_process::load(cluster.data() + "/" + one.name + ".pid");
    if (!running) continue;
    const auto process = "/proc/" + std::to_string(running->pid());
    if (wait_for_child(launch_process({.arguments = {"sh", "-c", query, process}})) == 0)
      throw command_failed(exit_code::failed,
                           one.name
                             + " runs release 1.x, so nothing was restarted. Run cafmq cluster "
                               "stop and start: docs/upgrading.md, section Upgrade from 1.x");
  }
}

/// A node that requires TLS could not speak to those that still run without it.
void refuse_skipped_mode(const local_cluster& cluster, const std::vector<trial_node>& nodes) {
  if (!cluster.client().use_tls) return;
  const auto tls = tls_dialing_of(cluster.client());
  if (!tls) throw command_failed(exit_code::wrong_use, sentence(tls.error()));
  for (const auto& one : nodes) {
    const auto address = parse_address(one.address);
    if (!address) continue;
    const auto link = dial_node(*address, cluster.client().connect_timeout, **tls);
    if (!link && code_of(link.error()) == errc::not_supported)
      throw command_failed(exit_code::failed,
                           one.name
                             + " runs without TLS, but the files require it, so nothing was "
                               "restarted. Restart with clusterTlsMode BOTH first (cafmq security "
                               "init --mode both), or stop and start the cluster");
  }
}

struct configured_node {
  trial_node node;
  settings values;
};

bool is_master_now(const cluster_report& site, const settings& node) {
  const auto* own =
    node.has("broker") ? administration::replica_in(site, "", node.broker) : nullptr;
  return own != nullptr && is_master(*own);
}

/// Why clients will wait while it restarts; empty: they will not.
std::string outage_by(const cluster_report& site, const settings& node) {
  if (is_master_now(site, node) && node.broker.controller_addr.empty())
    return "it is a master without controllers";
  return administration::obstacle_to_stop(site, "", node);
}

node_result restart_local_node(const local_cluster& cluster, const admin& observer,
                               const configured_node& one) {
  using outcome = local_cluster::outcome;
  node_result last{one.node.name, outcome::failed};
  const auto stop_and_start = [&] {
    last = cluster.stop(one.node);
    if (last.what == outcome::stopped) last = cluster.start(one.node);
    return std::string{last.what == outcome::started ? "" : "it did not start"};
  };
  const auto ended = administration::restart_node(
    requests_of(observer), {one.node.name, "", one.values, one.values}, {stop_and_start},
    {.needs_redundancy = false, .timeout = catch_up_limit});
  if (last.what != outcome::started || ended.problem.empty()) return last;
  last.what = outcome::failed;
  last.problem = "it is running, but after 120 s " + ended.problem
                 + ", so the others were not restarted; cafmq cluster show says why";
  return last;
}

} // namespace

planned_change
plan_local_restart(local_cluster& cluster, const std::string& folder,
                   const std::function<change_result(const std::vector<node_result>&)>& describe) {
  const auto found = cluster.nodes_of(folder);
  refuse_release_1(cluster, found);
  refuse_skipped_mode(cluster, found);
  std::vector<configured_node> nodes;
  nodes.reserve(found.size());
  for (const auto& one : found)
    nodes.push_back({one, read_settings(read_file(one.file), one.file).values});
  client_callbacks quiet; // lost connections are expected
  quiet.log = [](const log_line&) {};
  const auto observer = std::make_shared<admin>(client{cluster.client(), quiet});
  const auto site = administration::site_state(requests_of(*observer), {});
  if (site) // name servers, then slaves, then masters
    std::stable_partition(nodes.begin(), nodes.end(),
                          [&](const auto& one) { return !is_master_now(*site, one.values); });
  change_plan plan{.summary = "restart the nodes of " + folder + " in this order"};
  for (const auto& [node, values] : nodes) {
    const bool runs =
      background_process::load(cluster.data() + "/" + node.name + ".pid").has_value();
    plan.steps.push_back({"node " + node.name,
                          {},
                          "process",
                          runs ? "running" : "stopped",
                          runs ? "restarted" : "started"});
    if (const auto why = runs && site ? outage_by(*site, values) : ""; !why.empty())
      plan.warnings.push_back(
        ("clients may have to wait while " + node.name).append(" restarts: ").append(why));
  }
  return {std::move(plan), [&cluster, observer, nodes, describe] {
            std::vector<node_result> results;
            std::vector<broker_outcome> states;
            for (const auto& one : nodes) {
              auto& state =
                states.emplace_back(broker_outcome{one.node.name, change_state::not_done}).state;
              if (!results.empty() && results.back().what != local_cluster::outcome::started)
                continue;
              results.push_back(restart_local_node(cluster, *observer, one));
              const bool is_back = results.back().what == local_cluster::outcome::started;
              state = is_back ? change_state::done : change_state::partly_done;
            }
            auto outcome = describe(results);
            outcome.brokers = std::move(states);
            return outcome;
          }};
}

} // namespace cafmq::program

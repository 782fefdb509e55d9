#include "runtime/cli/local_cluster/rolling_restart.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <thread>

#include "messages/name_server_start.hpp"
#include "messages/tunnel.hpp"
#include "runtime/admin/node_requests.hpp"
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
constexpr std::chrono::seconds controller_limit{20};
/// A broker that has not noticed the restart of a name server registers every 30 s.
constexpr std::chrono::seconds registration_limit{45};
/// A client may never poll its routes.
constexpr std::chrono::seconds forwarding_limit{120};
constexpr std::chrono::milliseconds restart_look_interval{50};

/// A client of this cluster. It must be gone before a node is started: it has threads.
admin open(const local_cluster& cluster) { return admin{client{cluster.client(), spoken_log()}}; }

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

struct found_broker {
  broker_info broker;
  broker_status status;
};

std::optional<found_broker> find(admin& cluster, const std::string& address) {
  const auto brokers = cluster.brokers();
  if (!brokers) return std::nullopt;
  for (const auto& broker : brokers.value())
    if (broker.address == address)
      if (auto status = cluster.status(broker)) return found_broker{broker, *status};
  return std::nullopt;
}

std::optional<reign> reign_of(admin& cluster, const found_broker& member) {
  const auto controllers = cluster.controllers(member.status.controllers);
  if (!controllers) return std::nullopt;
  for (const auto& [address, status] : controllers.value()) {
    if (!status || status->leader != status->id) continue;
    const auto found = std::ranges::find(status->reigns, member.broker.name, &reign::broker);
    if (found != status->reigns.end()) return *found;
  }
  return std::nullopt;
}

/// Whether the broker does its duty again, so that the next one may stop.
bool is_in_step(admin& cluster, const std::string& address) {
  const auto member = find(cluster, address);
  if (!member) return false;
  const auto& how = member->status.replication;
  if (how.duty == broker_duty::leading) return true;
  if (how.duty != broker_duty::following || how.behind_bytes != 0) return false;
  if (member->status.controllers.empty()) return true;
  const auto current = reign_of(cluster, *member);
  return current && std::ranges::count(current->in_sync, how.member) > 0;
}

bool await_in_step(const local_cluster& of, const std::string& address) {
  auto cluster = open(of);
  const auto deadline = std::chrono::steady_clock::now() + catch_up_limit;
  while (!is_in_step(cluster, address)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(restart_look_interval);
  }
  return true;
}

/// How many controllers know who leads them; with more than half of them, masters can be replaced.
std::ptrdiff_t controllers_at_work(const local_cluster& of) {
  auto cluster = open(of);
  std::set<std::string> addresses;
  const auto brokers = cluster.brokers();
  if (!brokers) return 0;
  for (const auto& broker : brokers.value())
    if (const auto status = cluster.status(broker))
      addresses.insert(status->controllers.begin(), status->controllers.end());
  if (addresses.empty()) return 0;
  const auto all = cluster.controllers({addresses.begin(), addresses.end()});
  if (!all) return 0;
  return std::ranges::count_if(
    all.value(), [](const auto& one) { return one.status && one.status->leader != 0; });
}

/// The next one must not stop while this one still looks for the others.
bool await_controllers(const local_cluster& of, std::ptrdiff_t count) {
  const auto deadline = std::chrono::steady_clock::now() + controller_limit;
  while (controllers_at_work(of) < count) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(restart_look_interval);
  }
  return true;
}

admin open_one(const local_cluster& cluster, const std::string& name_server) {
  auto config = cluster.client();
  config.namesrv_addr = {name_server};
  return admin{client{std::move(config), spoken_log()}};
}

std::size_t broker_count(admin& name_server) {
  const auto brokers = name_server.brokers();
  return brokers ? brokers.value().size() : 0;
}

/// How many brokers each name server lists, by its address.
using registrations = std::map<std::string, std::size_t>;

registrations registrations_in(const local_cluster& cluster) {
  registrations counts;
  for (const auto& address : cluster.client().namesrv_addr) {
    auto name_server = open_one(cluster, address);
    counts[address] = broker_count(name_server);
  }
  return counts;
}

/// A name server starts without routes. Clients need them, and so does the next switchover.
bool await_registrations(const local_cluster& cluster, const registrations& before) {
  const auto deadline = std::chrono::steady_clock::now() + registration_limit;
  for (const auto& [address, count] : before)
    for (auto name_server = open_one(cluster, address);
         count > 0 && broker_count(name_server) < count;
         std::this_thread::sleep_for(restart_look_interval))
      if (std::chrono::steady_clock::now() > deadline) return false;
  return true;
}

/// A master that can hand over does. Where no slave is in sync, it is restarted all the same: its
/// clients wait for it.
void hand_over(admin& cluster, const found_broker& member) {
  if (member.status.replication.duty != broker_duty::leading) return;
  const auto current = reign_of(cluster, member);
  if (!current) return;
  for (const auto successor : current->in_sync)
    if (successor != current->master && cluster.switch_over(member.broker.name, successor)) return;
}

void release_clients(const local_cluster& of, const std::string& address) {
  auto cluster = open(of);
  const auto member = find(cluster, address);
  if (!member || member->status.controllers.empty()) return;
  hand_over(cluster, *member);
  await_new_routes(cluster, member->broker);
}

/// Name servers, then slaves, then masters.
void sort_by_duty(const local_cluster& of, std::vector<trial_node>& nodes) {
  auto cluster = open(of);
  std::stable_partition(nodes.begin(), nodes.end(), [&](const trial_node& one) {
    if (!one.is_broker) return true;
    const auto member = find(cluster, one.address);
    return !member || member->status.replication.duty != broker_duty::leading;
  });
}

node_result restart(const local_cluster& cluster, const trial_node& one) {
  const auto controllers = one.is_broker ? 0 : controllers_at_work(cluster);
  const auto registered = registrations_in(cluster);
  if (one.is_broker) release_clients(cluster, one.address);
  auto result = cluster.stop(one);
  if (result.what != local_cluster::outcome::stopped) return result;
  result = cluster.start(one);
  if (result.what == local_cluster::outcome::failed) return result;
  // A mere broker may have been given fewer name servers; `await_in_step` decides for it.
  if (!await_registrations(cluster, registered) && (one.is_name_server || !one.is_broker)) {
    result.what = local_cluster::outcome::failed;
    result.problem = "it is running, but not all brokers have registered again after 45 s, so the "
                     "others were not restarted; cafmq cluster show says why";
  }
  if (!one.is_broker && !await_controllers(cluster, controllers)) {
    result.what = local_cluster::outcome::failed;
    result.problem = "it is running, but the controllers have not formed a quorum after 20 s, so "
                     "the others were not restarted; cafmq cluster show says why";
  }
  if (one.is_broker && !await_in_step(cluster, one.address)) {
    result.what = local_cluster::outcome::failed;
    result.problem = "it is running, but is not in sync after 120 s, so the others were not "
                     "restarted; cafmq cluster show says why";
  }
  return result;
}

} // namespace

void await_new_routes(admin& cluster, const broker_info& broker) {
  const auto deadline = std::chrono::steady_clock::now() + forwarding_limit;
  for (; std::chrono::steady_clock::now() < deadline;
       std::this_thread::sleep_for(restart_look_interval)) {
    const auto status = cluster.status(broker); // the name servers may not list it just now
    if (status && status.value().replication.duty == broker_duty::pausing) continue;
    const auto said = ask_as_node<forwarding_status>(cluster, broker, get_forwarding_status{});
    if (!said || !said.value().is_needed) return;
  }
}

std::vector<node_result> restart_in_turn(local_cluster& cluster, const std::string& folder) {
  auto nodes = cluster.nodes_of(folder);
  refuse_release_1(cluster, nodes);
  refuse_skipped_mode(cluster, nodes);
  sort_by_duty(cluster, nodes);
  std::vector<node_result> results;
  for (const auto& one : nodes) {
    results.push_back(restart(cluster, one));
    if (results.back().what != local_cluster::outcome::started) break;
  }
  return results;
}

} // namespace cafmq::program

#include "runtime/cli/scenario/story_cluster.hpp"

#include <algorithm>
#include <filesystem>

#include "config/config_reader.hpp"
#include "messages/errors.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/net/port_reservation.hpp"
#include "runtime/testing/scenario/cluster/cluster_files.hpp"
#include "runtime/testing/scenario/cluster/cluster_setup.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;

constexpr const char* this_machine = "127.0.0.1";

/// Gives each node a port of its own, and holds the new ones until all nodes have theirs.
class port_choice {
public:
  explicit port_choice(const std::string& folder) : folder_(folder) {}

  scenario::node_ports choose(const std::string& node, int usual, int usual_proxy) {
    scenario::node_ports ports;
    if (const auto file = folder_ + "/" + node + ".json"; fs::exists(file)) {
      const auto values = read_settings(read_file(file), file).values;
      ports.main = values.has("broker")    ? values.broker.listen_port
                   : values.has("namesrv") ? values.name_server.listen_port
                                           : values.controller.listen_port;
      if (usual_proxy != 0) ports.proxy = values.name_server.proxy_listen_port;
    }
    if (ports.main == 0) ports.main = hold(usual);
    if (ports.proxy == 0 && usual_proxy != 0) ports.proxy = hold(usual_proxy);
    return ports;
  }

private:
  std::uint16_t hold(std::uint16_t usual) {
    auto held = port_reservation::make(this_machine, usual);
    if (!held) held = port_reservation::make(this_machine, 0);
    if (!held) throw command_failed(exit_code::failed, sentence(held.error()));
    const auto port = held->port();
    held_.push_back(std::move(*held));
    return port;
  }

  std::string folder_;
  std::vector<port_reservation> held_;
};

} // namespace

client_config write_configurations(const scenario::story& of, const std::string& folder) {
  int name_server = 9876, proxy = 8080, controller = 9886, broker = 10911; // as in config/defaults
  port_choice ports{folder};
  scenario::local_placement placed{folder};
  for (const auto& node : nodes_of(of))
    if (std::ranges::count(all_name_servers(of), node) > 0)
      placed.ports[node] = ports.choose(node, name_server++, of.proxies ? proxy++ : 0);
    else if (broker_name_of(of, node).empty())
      placed.ports[node] = ports.choose(node, controller++, 0);
    else
      placed.ports[node] = ports.choose(node, std::exchange(broker, broker + 10), 0);
  std::error_code problem;
  for (const auto& entry : fs::directory_iterator{folder, problem})
    if (entry.is_regular_file() && !placed.ports.contains(entry.path().stem()))
      fs::remove(entry.path());
  return scenario::cluster_files{of, placed}.operator_config();
}

std::vector<created_topic> create_topics(const scenario::story& of,
                                         const client_config& as_operator) {
  std::vector<created_topic> results;
  if (of.topics.empty()) return results;
  const client through{as_operator, spoken_log()};
  for (const auto& topic : of.topics) {
    results.push_back({topic.name, topic.queues, ""});
    for (const auto& broker : topic.brokers.empty() ? std::vector<std::string>{""} : topic.brokers)
      if (auto problem = ensure_topic(through, of, topic, broker); !problem.empty())
        results.back().problem = std::move(problem);
  }
  return results;
}

} // namespace cafmq::program

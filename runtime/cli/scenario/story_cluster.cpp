#include "runtime/cli/scenario/story_cluster.hpp"

#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>

#include "config/config_reader.hpp"
#include "config/field_table.hpp"
#include "messages/errors.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/net/port_reservation.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;

constexpr const char* this_machine = "127.0.0.1";

/// Names, ports and what differs from the defaults, for a person who looks at the file.
std::string short_json(const settings& values) {
  const settings defaults;
  auto root = nlohmann::ordered_json::object();
  for (const auto& section : values.sections)
    root[section] = nlohmann::ordered_json::object();
  for (const auto& field : field_table()) {
    if (!values.has(field.section)) continue;
    const auto value = field.get(values);
    const bool is_needed = field.key == "brokerName" || field.key == "listenPort";
    if (is_needed || value != field.get(defaults))
      std::visit(
        [&](const auto& x) { root[std::string{field.section}][std::string{field.key}] = x; },
        value);
  }
  return root.dump(2) + "\n";
}

/// Gives each node a port of its own, and holds the new ones until all nodes have theirs.
class port_choice {
public:
  explicit port_choice(const std::string& folder) : folder_(folder) {}

  std::uint16_t choose(const std::string& node, std::uint16_t usual) {
    const auto file = folder_ + "/" + node + ".json";
    if (fs::exists(file)) {
      const auto values = read_settings(read_file(file), file).values;
      return values.has("broker") ? values.broker.listen_port : values.name_server.listen_port;
    }
    auto held = port_reservation::make(this_machine, usual);
    if (!held) held = port_reservation::make(this_machine, 0);
    if (!held) throw command_failed(exit_code::failed, sentence(held.error()));
    const auto port = held->port();
    held_.push_back(std::move(*held));
    return port;
  }

private:
  std::string folder_;
  std::vector<port_reservation> held_;
};

settings name_server_settings(std::uint16_t port) {
  settings values;
  values.sections = {"namesrv"};
  values.name_server.listen_port = port;
  return values;
}

settings broker_settings(const scenario::broker_role& broker, std::uint16_t port,
                         const std::vector<std::string>& name_servers) {
  settings values;
  values.sections = {"broker", "store"};
  values.broker.broker_name = broker.name;
  values.broker.listen_port = port;
  values.broker.namesrv_addr = name_servers;
  values.broker.store.store_path_root_dir = "store-" + broker.name;
  return override_settings(std::move(values), broker.settings).values; // checked with the story
}

} // namespace

void write_configurations(const scenario::story& of, const std::string& folder) {
  constexpr std::uint16_t first_name_server = 9876;
  constexpr std::uint16_t first_broker = 10911;
  constexpr std::uint16_t between_brokers = 10; // as in config/defaults
  std::map<std::string, settings> nodes;
  std::vector<std::string> name_servers;
  port_choice ports{folder};
  for (const auto& name : of.name_servers) {
    const auto usual = static_cast<std::uint16_t>(first_name_server + name_servers.size());
    const auto port = ports.choose(name, usual);
    name_servers.push_back(std::string{this_machine} + ":" + std::to_string(port));
    nodes[name] = name_server_settings(port);
  }
  auto usual = first_broker;
  for (const auto& broker : of.brokers) {
    nodes[broker.name] = broker_settings(broker, ports.choose(broker.name, usual), name_servers);
    usual = static_cast<std::uint16_t>(usual + between_brokers);
  }
  std::error_code problem;
  fs::create_directories(folder, problem);
  for (const auto& entry : fs::directory_iterator{folder, problem})
    if (!nodes.contains(entry.path().stem())) fs::remove(entry.path());
  for (const auto& [name, values] : nodes) {
    std::ofstream file{folder + "/" + name + ".json"};
    file << short_json(values);
    file.close();
    if (!file) throw command_failed(exit_code::failed, "cannot write to the directory " + folder);
  }
}

std::vector<created_topic> create_topics(const scenario::story& of,
                                         const std::string& name_servers) {
  std::vector<created_topic> results;
  if (of.topics.empty()) return results;
  client_options options;
  options.name_servers = name_servers;
  auto cluster = open_admin(options);
  for (const auto& topic : of.topics) {
    const topic_alteration wanted{topic.queues, topic.queues};
    std::string problem;
    const auto brokers = topic.brokers.empty() ? std::vector<std::string>{""} : topic.brokers;
    for (const auto& broker : brokers) {
      const auto ensured = cluster.ensure_topic({topic.name}, wanted, {.broker = broker});
      if (!ensured) {
        problem = ensured.sentence();
        continue;
      }
      for (const auto& [name, part] : ensured->brokers)
        if (part.outcome == topic_outcome::failed)
          problem = name.value + ": " + part.problem;
        else if (part.outcome == topic_outcome::differs)
          problem = "is different on " + name.value + "; cafmq topic update changes it";
    }
    results.push_back({topic.name, topic.queues, problem});
  }
  return results;
}

} // namespace cafmq::program

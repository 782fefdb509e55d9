#include "runtime/testing/scenario/cluster/cluster_folder.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <tuple>

#include "config/config_reader.hpp"
#include "config/field_table.hpp"
#include "runtime/testing/scenario/story_keys.hpp"

namespace cafmq::scenario {

namespace {

namespace fs = std::filesystem;

struct node_file {
  std::string path;
  std::string machine; ///< empty: the file is not in a subfolder
  settings values;
};

/// Any text could name something of the real cluster, so only the listed ones are taken over.
bool is_taken_over(const config_field& field) {
  constexpr std::string_view texts[] = {"zoneName",          "deleteWhen",     "messageDelayLevel",
                                        "topicMessageQuota", "topicByteQuota", "userMessageQuota",
                                        "userByteQuota"};
  constexpr std::string_view replaced[] = {"trustedNetwork", "tlsServerMode", "clusterTlsMode",
                                           "logLevel",       "logFormat",     "controllerId",
                                           "controllerJoin", "balanceMasters"};
  if (field.kind == field_kind::text || field.kind == field_kind::addresses)
    return std::ranges::count(texts, field.key) > 0;
  return is_setting(field.key) && !field.key.ends_with("Port")
         && std::ranges::count(replaced, field.key) == 0;
}

/// The fields of these sections that are taken over, and differ from `usual`.
std::vector<const config_field*> changed_fields(const settings& values, const settings& usual,
                                                std::initializer_list<std::string_view> sections) {
  std::vector<const config_field*> changed;
  for (const auto& field : field_table())
    if (std::ranges::count(sections, field.section) > 0 && is_taken_over(field)
        && field.get(values) != field.get(usual))
      changed.push_back(&field);
  return changed;
}

class folder_reader {
public:
  folder_reader(std::string folder, story& scenario)
      : folder_(std::move(folder)), scenario_(scenario) {}

  std::vector<config_fault> run() {
    read_files(folder_, "");
    if (!faults_.empty()) return faults_;
    scenario_.name_servers = scenario_.standby_name_servers = scenario_.standby_controllers = {};
    for (const auto& file : files_)
      if (file.values.has("broker")) replicas_.push_back(&file);
    std::ranges::stable_sort(replicas_, {}, identity_of);
    for (const auto& file : files_) {
      if (file.values.has("namesrv")) add_name_server(file);
      if (file.values.has("controller")) add_controller(file);
      scenario_.has_tls |= file.values.node.cluster_tls.mode != cluster_tls_mode::off
                           || file.values.node.tls_server_mode == tls_mode::enforcing;
    }
    for (const auto* file : replicas_)
      add_replica(*file);
    if (replicas_.empty() || scenario_.name_servers.empty())
      fault(folder_, "needs the configuration files of a name server and of a broker; name the "
                     "folder of cafmq cluster init, or one like config/defaults/three-replicas");
    else if (has_standby(scenario_)
             && (scenario_.standby_name_servers.empty() || scenario_.standby_controllers.empty()))
      fault(folder_,
            "has learners, but not the name servers and controllers of a second site at "
            "the addresses that the learners name; add their files, or remove the learners");
    return faults_;
  }

private:
  static std::tuple<std::string, bool, std::int64_t> identity_of(const node_file* file) {
    const auto& broker = file->values.broker;
    return {broker.broker_name, broker.async_learner, broker.broker_id};
  }

  void fault(const std::string& path, std::string problem) {
    faults_.push_back({path, "", std::move(problem), ""});
  }

  void read_files(const fs::path& folder, const std::string& machine) {
    std::error_code problem;
    std::vector<fs::path> paths{fs::directory_iterator{folder, problem}, fs::directory_iterator{}};
    if (problem) return fault(folder, "cannot be read as a folder: " + problem.message());
    std::ranges::sort(paths);
    for (const auto& path : paths) {
      const auto name = path.filename().string();
      if (name.starts_with('.') || name == "operator" || name == "security") continue;
      if (fs::is_directory(path, problem)) {
        if (machine.empty()) read_files(path, name);
      } else if (path.extension() == ".json") {
        read_node(path, machine);
      } else if (path.extension() == ".conf" || path.extension() == ".properties") {
        fault(path, "is not read; a scenario needs the JSON file of each node");
      }
    }
  }

  void read_node(const fs::path& path, const std::string& machine) {
    std::ifstream in{path};
    if (!in) return fault(path, "cannot be read; check its owner and mode");
    auto [values, faults] =
      read_settings(std::string{std::istreambuf_iterator<char>{in}, {}}, path);
    std::ranges::move(faults, std::back_inserter(faults_));
    files_.push_back({path, machine, std::move(values)});
  }

  /// Whether the learners name this port as one of their own site.
  bool is_standby(const node_file& file, const std::string& host, int port) const {
    const auto is_named = [&](const std::string& address) {
      const auto tail = ":" + std::to_string(port);
      return address == file.machine + tail || address == host + tail;
    };
    return std::ranges::any_of(replicas_, [&](const node_file* replica) {
      const auto& broker = replica->values.broker;
      return broker.async_learner && broker.has_other_site()
             && ((!file.machine.empty() && replica->machine == file.machine)
                 || std::ranges::any_of(broker.namesrv_addr, is_named)
                 || std::ranges::any_of(broker.controller_addr, is_named));
    });
  }

  static std::string add_numbered(std::vector<std::string>& names, const std::string& stem) {
    return names.emplace_back(stem + "-" + std::to_string(names.size() + 1));
  }

  void place(const node_file& file, const std::string& process, std::string_view section = {}) {
    for (const auto* field : changed_fields(file.values, {}, {"node", section}))
      scenario_.other_settings[process].push_back(field->path() + "="
                                                  + cafmq::to_text(field->get(file.values)));
    scenario_.balances_masters |= file.values.controller.balance_masters;
    if (!file.machine.empty()) scenario_.machines[file.machine].push_back(process);
  }

  void add_name_server(const node_file& file) {
    const auto& own = file.values.name_server;
    scenario_.proxies |= own.proxy_listen_port != 0;
    place(file,
          is_standby(file, own.bind_address, own.listen_port)
            ? add_numbered(scenario_.standby_name_servers, standby_name_server)
            : add_numbered(scenario_.name_servers, "name-server"),
          "namesrv");
  }

  void add_controller(const node_file& file) {
    const auto& own = file.values.controller;
    if (is_standby(file, own.bind_address, own.listen_port))
      return place(file, add_numbered(scenario_.standby_controllers, standby_controller),
                   "controller");
    ++scenario_.controllers;
    place(file, controllers_of(scenario_).back(), "controller");
  }

  void add_replica(const node_file& file) {
    const auto& own = file.values.broker;
    const auto& first = **std::ranges::find_if(replicas_, [&](const node_file* one) {
      return one->values.broker.broker_name == own.broker_name;
    });
    const auto id = std::to_string(own.broker_id);
    if (const auto* twin = *std::ranges::find(replicas_, identity_of(&file), identity_of);
        twin != &file)
      return fault(file.path, "is replica " + id + " of " + own.broker_name + ", and so is "
                                + twin->path
                                + "; correct brokerId, or delete the folder of a replaced machine");
    const bool is_standby_replica = own.async_learner && own.has_other_site();
    const auto controllers =
      is_standby_replica ? scenario_.standby_controllers : controllers_of(scenario_);
    const auto& name_servers =
      is_standby_replica ? scenario_.standby_name_servers : scenario_.name_servers;
    if (own.controller_addr.size() != controllers.size()
        || own.namesrv_addr.size() > name_servers.size())
      fault(file.path,
            "names " + std::to_string(own.namesrv_addr.size()) + " name servers and "
              + std::to_string(own.controller_addr.size()) + " controllers, but the folder has "
              + std::to_string(name_servers.size()) + " and " + std::to_string(controllers.size())
              + "; name the folder with the files of all machines, or correct this file");
    const bool is_fixed_slave = own.broker_role == broker_role_type::slave;
    if (&first == &file && (is_fixed_slave || own.async_learner))
      return fault(file.path, "copies " + own.broker_name + "; add the file of its master");
    broker_role role{own.broker_name};
    if (&first != &file)
      role = {
        (own.async_learner ? "standby-" : "") + own.broker_name + "-" + id, {}, own.broker_name};
    auto inherited = &first == &file ? settings{} : first.values;
    inherited.broker.controller_addr = own.controller_addr; // the default role depends on it
    for (const auto* field : changed_fields(file.values, inherited, {"broker", "store"}))
      if (!is_fixed_slave || field->key != "brokerRole")
        role.settings.push_back(std::string{field->key} + "="
                                + cafmq::to_text(field->get(file.values)));
    if (!own.store.tiered_store_file_path.empty())
      role.settings.emplace_back("tieredStoreFilePath=tier");
    scenario_.has_users |= own.authenticates();
    place(file, role.name);
    scenario_.brokers.push_back(std::move(role));
  }

  std::string folder_;
  story& scenario_;
  std::vector<node_file> files_;
  std::vector<const node_file*> replicas_; ///< sorted by `identity_of`
  std::vector<config_fault> faults_;
};

} // namespace

std::vector<config_fault> read_cluster_folder(const std::string& folder, story& scenario) {
  return folder_reader{folder, scenario}.run();
}

} // namespace cafmq::scenario

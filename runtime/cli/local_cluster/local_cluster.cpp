#include "runtime/cli/local_cluster/local_cluster.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>

#include "config/config_reader.hpp"
#include "config/tls_settings.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/local_cluster/background_process.hpp"
#include "runtime/system/own_program.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;

/// A broker may have a long log to check.
constexpr std::chrono::seconds start_limit{120};
/// A node ends by itself within 15 s, whatever hangs.
constexpr std::chrono::seconds stop_limit{20};
constexpr std::chrono::milliseconds end_poll_interval{10};
constexpr const char* process_extension = ".pid";

std::string last_line_of(const std::string& file) {
  std::ifstream log{file};
  std::string last;
  for (std::string line; std::getline(log, line);)
    if (!line.empty()) last = line;
  return last;
}

/// host:port of a node's broker, else of its name server, else of its controller.
std::string address_of(const settings& values) {
  const auto join = [](const std::string& host, std::uint16_t port) {
    return host + ":" + std::to_string(port);
  };
  if (values.has("broker")) return join(values.broker.broker_ip1, values.broker.listen_port);
  if (values.has("namesrv"))
    return join(values.name_server.bind_address, values.name_server.listen_port);
  return join(values.controller.bind_address, values.controller.listen_port);
}

/// No certificate is valid for a wildcard address.
std::string local_name_server(const name_server_config& server) {
  const bool is_everywhere = server.bind_address == "0.0.0.0" || server.bind_address == "::";
  return (is_everywhere ? "127.0.0.1" : server.bind_address) + ":"
         + std::to_string(server.listen_port);
}

/// Lets `client` reach the node of `values`, too, which runs in the folder `data`.
void add_tls_of(settings values, const std::string& data, client_config& client) {
  values.client = {};
  auto own = client_of_node(values);
  if (!client.tls_cert_path.empty() || own.tls_cert_path.empty()) return;
  for (auto* path : {&own.tls_cert_path, &own.tls_key_path, &own.tls_trust_cert_path})
    *path = fs::path{data} / *path;
  own.namesrv_addr = std::move(client.namesrv_addr);
  client = std::move(own);
}

/// Asks a process to stop, and waits until it has ended. False: it runs on.
bool end(const background_process& process) {
  process.ask_to_stop();
  const auto deadline = std::chrono::steady_clock::now() + stop_limit;
  while (process.is_alive() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(end_poll_interval);
  return !process.is_alive();
}

} // namespace

std::vector<fs::path> configuration_files_in(const std::string& folder) {
  std::error_code problem;
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator{folder, problem})
    if (entry.path().extension() == ".json") files.push_back(entry.path());
  if (problem)
    throw command_failed(exit_code::wrong_use,
                         "cannot read the directory " + folder + ": " + problem.message());
  std::ranges::sort(files);
  return files;
}

local_cluster::local_cluster(const std::string& data)
    : data_(fs::absolute(data).lexically_normal()) {}

std::vector<local_cluster::node> local_cluster::nodes_of(const std::string& folder) {
  std::vector<config_fault> faults;
  std::vector<node> nodes;
  name_servers_.clear();
  client_ = {};
  const auto files = configuration_files_in(folder);
  if (files.empty())
    throw command_failed(exit_code::wrong_use,
                         folder
                           + " has no configuration files; each node needs one, such as "
                             "broker-a.json");
  bool all_require_tls = true;
  for (const auto& file : files) {
    const auto read = read_settings(read_file(file), file);
    faults.insert(faults.end(), read.faults.begin(), read.faults.end());
    const auto& values = read.values;
    const bool is_name_server = values.has("namesrv");
    nodes.push_back({file.stem(), fs::absolute(file), address_of(values), values.has("broker"),
                     is_name_server, values.broker.async_learner});
    add_tls_of(values, data_, client_);
    all_require_tls &= values.node.cluster_tls.mode == cluster_tls_mode::required;
    if (!is_name_server) continue;
    client_.namesrv_addr.push_back(local_name_server(values.name_server));
    name_servers_ += (name_servers_.empty() ? "" : ";") + client_.namesrv_addr.back();
  }
  client_.use_tls = all_require_tls;
  client_.tls_if_offered = !all_require_tls && !client_.tls_cert_path.empty();
  if (!faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(faults));
  std::stable_partition(nodes.begin(), nodes.end(), std::not_fn(&node::is_broker));
  std::stable_partition(nodes.begin(), nodes.end(), std::mem_fn(&node::is_name_server));
  return nodes;
}

std::vector<local_cluster::node_result> local_cluster::start(const std::string& folder) {
  const auto nodes = nodes_of(folder);
  std::error_code problem;
  fs::create_directories(data_, problem);
  if (problem)
    throw command_failed(exit_code::failed,
                         "cannot create the directory " + data_ + ": " + problem.message());
  std::vector<node_result> results;
  for (const auto& one : nodes)
    results.push_back(start(one));
  return results;
}

std::string local_cluster::process_file_of(const std::string& name) const {
  return data_ + "/" + name + process_extension;
}

local_cluster::node_result local_cluster::start(const node& one) const {
  const auto process_file = process_file_of(one.name);
  if (const auto running = background_process::load(process_file))
    return {one.name, outcome::was_running, running->pid(), one.address};
  const auto log = data_ + "/" + one.name + ".log";
  const auto begun = background_process::start(
    {fs::weakly_canonical(own_program()), "node", "--config", one.file, "--json"}, data_, log,
    start_limit);
  if (!begun.process) return {one.name, outcome::failed, 0, one.address, last_line_of(log)};
  begun.process->save(process_file);
  return {one.name, outcome::started, begun.process->pid(), one.address};
}

local_cluster::node_result local_cluster::stop(const node& one) const {
  const auto file = process_file_of(one.name);
  const auto running = background_process::load(file);
  if (!running) return {one.name, outcome::stopped, 0, one.address};
  if (!end(*running)) return {one.name, outcome::still_running, running->pid(), one.address};
  fs::remove(file);
  return {one.name, outcome::stopped, running->pid(), one.address};
}

std::vector<local_cluster::node_result> local_cluster::stop() {
  std::vector<std::pair<fs::path, background_process>> running;
  std::error_code none; // no folder: nothing runs
  for (const auto& entry : fs::directory_iterator{data_, none})
    if (entry.path().extension() == process_extension)
      if (const auto found = background_process::load(entry.path()))
        running.emplace_back(entry.path(), *found);
  std::ranges::sort(running, [](const auto& x, const auto& y) {
    return x.second.started_at() > y.second.started_at();
  });
  std::vector<node_result> results;
  for (const auto& [file, process] : running) {
    const bool has_ended = end(process);
    if (has_ended) fs::remove(file);
    results.push_back(
      {file.stem(), has_ended ? outcome::stopped : outcome::still_running, process.pid()});
  }
  return results;
}

} // namespace cafmq::program

#include "runtime/cli/deployment/cluster_init_command.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <filesystem>
#include <memory>
#include <netdb.h>
#include <random>

#include "config/config_check.hpp"
#include "config/config_reader.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"
#include "runtime/cli/security/security_folder.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;
using enum security_folder::secrecy;

struct init_options {
  std::string folder;
  layout_request request;
  int days = 730;
  bool json = false;

  fs::path own_folder() const { return fs::path{folder} / "operator"; }
  fs::path layout_file() const { return own_folder() / "layout.json"; }
  fs::path standby_file() const { return own_folder() / "standby-layout.json"; }
  fs::path file_of(const std::string& host, const std::string& node) const {
    return fs::path{folder} / host / (node + ".json");
  }
};

struct planned_node {
  fs::path path;
  std::string text;
  settings values;
};

/// Empty if it has none. Debian lists a machine's own name with a loopback address.
std::string ipv4_address_of(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_family = AF_INET;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner{found, ::freeaddrinfo};
  for (const auto* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, INET_ADDRSTRLEN> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST)
          == 0
        && (is_loopback(host) || !is_loopback(text.data())))
      return text.data();
  }
  return {};
}

cluster_layout stored_layout(const init_options& options) {
  const auto file = options.layout_file();
  if (fs::exists(file)) return read_layout(read_file(file), file);
  const auto is_foreign = [](const fs::directory_entry& one) { return one.is_regular_file(); };
  if (fs::exists(options.folder)
      && (!fs::is_directory(options.folder)
          || std::ranges::any_of(fs::recursive_directory_iterator{options.folder}, is_foreign)))
    throw command_failed(exit_code::wrong_use, options.folder + " has files, but no "
                                                 + file.string() + "; choose an empty folder");
  std::random_device random;
  return {std::to_string(random()) + std::to_string(random())};
}

/// A new replica gets the settings that an operator has given to its predecessor, or to the others.
std::string former_text(const init_options& options, const cluster_layout& before,
                        const cluster_layout& layout, const layout_machine& machine,
                        const std::string& node) {
  auto file = options.file_of(machine.host, node);
  auto sources = before.machines; // the last one counts
  std::stable_partition(sources.begin(), sources.end(),
                        [&](const auto& one) { return layout.machine(one.host) != nullptr; });
  for (const auto& other : sources)
    if (before.machine(machine.host) == nullptr || !fs::exists(file))
      if (const auto same = options.file_of(other.host, node); fs::exists(same)) file = same;
  if (!fs::exists(file)) return "{}";
  auto text = read_file(file);
  usable(read_settings(text, file));
  return text;
}

std::vector<planned_node> plan_nodes(const init_options& options, const cluster_layout& before,
                                     const cluster_layout& layout, const security_choice& choice) {
  std::vector<planned_node> result;
  for (const auto& machine : layout.machines)
    for (const auto& node : nodes_on(layout, machine)) {
      const auto path = options.file_of(machine.host, node);
      auto text =
        node_text(layout, machine, node, former_text(options, before, layout, machine, node));
      text = secured_text(text, read_settings(text, path).values,
                          node_paths(installed_security_folder, machine.host), choice);
      result.push_back({path, text, usable(read_settings(text, path))});
    }
  return result;
}

void make_private_folder(const fs::path& folder) {
  if (fs::create_directories(folder)) fs::permissions(folder, fs::perms::owner_all);
}

/// It gets its own key and no other.
void write_machine(const init_options& options, const cluster_layout& layout,
                   const layout_machine& machine, security_folder& keys) {
  std::vector<std::string> hosts{layout.is_second_site ? second_site_node_name : default_node_name,
                                 "localhost", "127.0.0.1"};
  for (const auto& host : {machine.host, machine.address, layout.balancer})
    if (!host.empty() && std::ranges::count(hosts, host) == 0) hosts.push_back(host);
  keys.ensure_node(machine.host, hosts);
  const auto folder = fs::path{options.folder} / machine.host;
  make_private_folder(folder);
  make_private_folder(folder / "security" / "nodes");
  const auto from = node_paths(keys.path(), machine.host);
  const auto to = node_paths(folder / "security", machine.host);
  keys.write(to.authorities, read_file(from.authorities), readable);
  keys.write(to.certificate, read_file(from.certificate), readable);
  keys.write(to.key, read_file(from.key), secret);
  keys.write(folder / "cafmq@.service", unit_text(), readable);
  keys.write(folder / "install", install_text(layout, machine), readable);
  fs::permissions(folder / "install", fs::perms::owner_exec, fs::perm_options::add);
}

void write_for_operator(const init_options& options, const cluster_layout& layout,
                        const cluster_layout& second, security_folder& keys) {
  const auto monitoring = options.own_folder() / "prometheus";
  fs::create_directories(monitoring);
  keys.write(monitoring / "prometheus.yml", prometheus_text(layout, second), readable);
  keys.write(monitoring / "alerts.yml", alerts_text(), readable);
  keys.write(monitoring / "authority.pem", read_file(keys.path() + "/authority.pem"), readable);
  if (!layout.balancer.empty())
    keys.write(options.own_folder() / "haproxy.cfg", haproxy_text(layout), readable);
}

bool has_changed(const security_folder& keys, const fs::path& path) {
  return std::ranges::any_of(keys.written(), [&](const auto& one) {
    return (one.path == path || one.path.starts_with(path.string() + "/"))
           && std::string_view{one.result} != "unchanged";
  });
}

cluster_layout with_machines_of(cluster_layout first, const cluster_layout& second) {
  first.machines.insert(first.machines.end(), second.machines.begin(), second.machines.end());
  return first;
}

std::string steps_text(const init_options& options, const cluster_layout& first_before,
                       const cluster_layout& first, const cluster_layout& second_before,
                       const cluster_layout& second, const security_folder& keys) {
  const auto before = with_machines_of(first_before, second_before);
  const auto layout = with_machines_of(first, second);
  std::string added, changed, text;
  const auto folder_of_machine = [&](const auto& one) {
    return fs::path{options.folder} / one.host;
  };
  for (const auto& one : layout.machines)
    if (has_changed(keys, folder_of_machine(one)))
      (before.machine(one.host) == nullptr ? added : changed) +=
        "  " + folder_of_machine(one).string() + "\n";
  if (!added.empty())
    text +=
      "Copy each of these folders to its machine, and run its script install as root:\n" + added;
  text += "Operate the cluster with:\n  export CAFMQ_CONFIG=" + keys.path() + "/operator.json\n";
  for (const auto& old : before.machines) {
    if (layout.machine(old.host) != nullptr) continue;
    const auto& site = first_before.machine(old.host) != nullptr ? first : second;
    if (old.controller_id > 0)
      text +=
        "Then" + (site.site.empty() ? "" : ", while site " + site.site + " is active,")
        + " replace the controller (if the cluster was never started, delete " + options.folder
        + " and begin again):\n  cafmq cluster controller replace " + controller_address(old) + " "
        + controller_address(std::ranges::max(site.machines, {}, &layout_machine::controller_id))
        + "\n";
    text += "Keep the nodes of " + old.host + " stopped, and delete "
            + folder_of_machine(old).string() + ".\n";
  }
  if (!changed.empty())
    text += "Copy and install these folders again, one machine at a time:\n" + changed;
  if (const auto file = options.own_folder() / "haproxy.cfg"; has_changed(keys, file))
    text += "Give " + file.string() + " to HAProxy on " + layout.balancer + ".\n";
  if (const auto folder = options.own_folder() / "prometheus"; has_changed(keys, folder))
    text += "Give the files in " + folder.string() + " to Prometheus.\n";
  return text + "Check the result with cafmq doctor. Keep " + options.own_folder().string()
         + " off the machines, and save it: it has the authority's key.\n";
}

void check_distinct(const cluster_layout& layout) {
  for (const auto& one : layout.machines)
    if (const auto first =
          std::ranges::find(layout.machines, one.address, &layout_machine::address);
        !one.address.empty() && first->host != one.host)
      throw command_failed(exit_code::wrong_use, "--hosts: " + first->host + " and " + one.host
                                                   + " are the same machine, " + one.address);
}

/// Returns notes on those that have none.
std::string find_addresses(cluster_layout& layout) {
  std::string notes;
  for (auto& one : layout.machines) {
    if (auto address = ipv4_address_of(one.host); !address.empty()) one.address = address;
    if (one.address.empty())
      notes += "note: " + one.host + " has no IPv4 address here. Check the name; all machines and "
               + "clients must resolve it.\n";
  }
  return notes;
}

/// Checks everything before it writes anything. A repeated command completes an interrupted one.
exit_code init_cluster(const init_options& options) {
  const auto before = stored_layout(options);
  const auto second_file = options.standby_file();
  const auto second_before =
    fs::exists(second_file) ? read_layout(read_file(second_file), second_file) : cluster_layout{};
  auto layout = updated(before, options.request);
  auto second = updated_standby(second_before, layout, options.request);
  const auto notes = find_addresses(layout) + find_addresses(second);
  check_distinct(with_machines_of(layout, second));
  security_folder keys{options.own_folder(), std::chrono::days{options.days}, std::nullopt};
  if (!fs::exists(keys.path() + "/admin-password") && fs::exists(keys.path() + "/admin.json"))
    throw command_failed(exit_code::wrong_use,
                         keys.path()
                           + "/admin-password is missing; write the admin's password into it, "
                             "which admin.json there has as secretKey");
  const security_choice choice{.admin = "admin:" + keys.admin_password()};
  auto nodes = plan_nodes(options, before, layout, choice);
  // The replicas of a new standby get the settings of the first site's.
  for (auto& one :
       plan_nodes(options, second_before.machines.empty() ? before : second_before, second, choice))
    nodes.push_back(std::move(one));
  make_private_folder(options.own_folder());
  keys.write(options.layout_file(), to_text(layout), readable);
  if (!second.machines.empty()) keys.write(second_file, to_text(second), readable);
  keys.create();
  keys.ensure_operator();
  std::vector<settings> all;
  all.reserve(nodes.size());
  for (const auto& node : nodes)
    all.push_back(node.values);
  write_client_files(keys, all, choice);
  for (const auto* site : {&layout, &second})
    for (const auto& machine : site->machines)
      write_machine(options, *site, machine, keys);
  for (const auto& node : nodes)
    keys.write(node.path, node.text, node.values.has("broker") ? secret : readable);
  write_for_operator(options, layout, second, keys);
  if (!options.json)
    print(notes + steps_text(options, before, layout, second_before, second, keys));
  for (const auto& [path, result] : keys.written())
    if (options.json) print(json_line{}.text("file", path).text("result", result).str() + "\n");
  return exit_code::ok;
}

} // namespace

void add_cluster_init_command(CLI::App& cluster, action& chosen) {
  auto options = std::make_shared<init_options>();
  auto* init = cluster.add_subcommand(
    "init", "Write the recommended cluster: a folder for each machine, and one for the operator");
  init->add_option("FOLDER", options->folder, "A new directory, or that of an earlier run")
    ->required();
  const auto add_list = [&](const char* name, auto& to, const char* type, const char* about) {
    init->add_option(name, to, about)->type_name(type)->delimiter(',')->allow_extra_args(false);
  };
  auto& request = options->request;
  add_list("--hosts", request.hosts, "A,B,C",
           "The DNS names or IPv4 addresses of all machines, at least three");
  add_list("--zones", request.zones, "A,B,C", "The zone of each machine, in the same order");
  add_list("--brokers", request.brokers, "A,B",
           "Broker names, each with three replicas; default: broker-a");
  add_list("--standby-hosts", request.standby_hosts, "D,E,F",
           "The machines of a second site, which begins as the standby");
  add_list("--sites", request.sites, "FIRST,SECOND", "The names of both; default: site-a,site-b");
  init
    ->add_option("--balancer", request.balancer,
                 "The load balancer that clients dial; its HAProxy file is written, too")
    ->type_name("HOST");
  init->add_option("--tier", request.tier, "Tiered storage: s3://BUCKET/PREFIX, or a shared folder")
    ->type_name("URL");
  init->add_option("--days", options->days, "Lifetime of new certificates; 730 by default")
    ->check(CLI::Range(1, 3'650));
  init->add_flag("--json", options->json, "JSON for scripts: one object per file");
  init->footer("Repeat it to add machines or broker names. A new host replaces one that --hosts no "
               "longer lists. Keys, the password, omitted options and the settings that you have "
               "added to the files are kept.");
  init->callback([&chosen, options] {
    chosen = [options] {
      try {
        return init_cluster(*options);
      } catch (const fs::filesystem_error& problem) {
        throw command_failed(exit_code::failed,
                             problem.path1().string() + ": " + problem.code().message());
      }
    };
  });
}

} // namespace cafmq::program

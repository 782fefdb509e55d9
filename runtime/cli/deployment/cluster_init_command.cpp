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
#include "config/json_tree.hpp"
#include "runtime/cli/deployment/cluster_changes_text.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"
#include "runtime/cli/deployment/node_files.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/cli/security/security_folder.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;
using enum security_folder::secrecy;

struct init_options {
  std::string folder;
  layout_request request;
  int days = 730;
  bool json = false;
  plan_flags flags;

  fs::path own_folder() const { return fs::path{folder} / "operator"; }
  fs::path main_file() const { return own_folder() / "cluster.json"; }
  fs::path layout_file() const { return own_folder() / "layout.json"; }
  fs::path standby_file() const { return own_folder() / "standby-layout.json"; }
  fs::path file_of(const std::string& host, const std::string& node) const {
    return fs::path{folder} / host / (node + ".json");
  }
  /// A copy of that file as it was written, which tells an edit from an outdated value.
  fs::path original_of(const std::string& host, const std::string& node) const {
    return fs::path{folder} / host / ".generated" / node;
  }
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

site_layouts stored_layouts(const init_options& options) {
  const auto read = [](const fs::path& file) {
    return fs::exists(file) ? read_layout(read_file(file), file) : cluster_layout{};
  };
  site_layouts sites{read(options.layout_file())};
  if (!sites.first.site.empty()) {
    sites.second = read_layout(read_file(options.standby_file()), options.standby_file());
    pair_sites(sites.first, sites.second);
  }
  const bool has_main_file = fs::exists(options.main_file());
  if (!sites.first.machines.empty() || (has_main_file && options.request.is_rebuild)) return sites;
  const auto is_foreign = [&](const fs::directory_entry& one) {
    return one.is_regular_file() && one.path() != options.main_file()
           && one.path() != options.standby_file();
  };
  if (fs::exists(options.folder)
      && (!fs::is_directory(options.folder)
          || std::ranges::any_of(fs::recursive_directory_iterator{options.folder}, is_foreign)))
    throw command_failed(exit_code::wrong_use,
                         options.folder + " has files, but no " + options.layout_file().string()
                           + (has_main_file
                                ? "; restore it, or add --rebuild if all machines are empty"
                                : "; choose an empty folder"));
  return sites;
}

/// Without a cluster file, as in a folder of release 1.3, only these files have the settings.
std::vector<machine_file> stored_nodes(const init_options& options, const site_layouts& sites) {
  std::vector<machine_file> result;
  for (const auto& id : nodes_in(sites)) {
    const auto path = options.file_of(id.host, id.node);
    if (!fs::exists(path) && fs::exists(options.main_file())) continue;
    if (!fs::exists(path))
      throw command_failed(exit_code::wrong_use,
                           path.string() + " is missing, and so is " + options.main_file().string()
                             + ", so its settings are unknown. Copy it from /etc/cafmq of that "
                               "machine, or of another one. For the defaults, write {} into it");
    auto& file = result.emplace_back(machine_file{id, read_file(path)});
    file.values = usable(read_settings(file.text, path));
    if (const auto original = options.original_of(id.host, id.node); fs::exists(original)) {
      file.original = read_file(original);
      if (const auto faults = read_json(file.original, original).faults; !faults.empty())
        throw command_failed(exit_code::wrong_use, to_lines(faults) + "; delete this file");
    }
    if (file.values.sections.empty()) result.pop_back();
  }
  return result;
}

/// Release 1.3 has them only in the nodes' files.
void recover_first_controllers(cluster_layout& site, const std::vector<machine_file>& files) {
  for (const auto& one : files)
    if (site.has_replaced_controller() && site.first_controllers.empty()
        && site.machine(one.id.host) != nullptr)
      for (const auto& address : one.values.controller.controller_peers)
        site.first_controllers.push_back(address.substr(0, address.rfind(':')));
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
  keys.make_folder(folder);
  keys.make_folder(folder / "security" / "nodes");
  keys.make_folder(options.original_of(machine.host, name_server_node).parent_path());
  for (const auto& name : layout.removed_brokers) {
    keys.remove(options.file_of(machine.host, name));
    keys.remove(options.original_of(machine.host, name));
  }
  const auto from = node_paths(keys.path(), machine.host);
  const auto to = node_paths(folder / "security", machine.host);
  keys.write(to.authorities, keys.read(from.authorities), readable);
  keys.write(to.certificate, keys.read(from.certificate), readable);
  keys.write(to.key, keys.read(from.key), secret);
  keys.write(metrics_token_path(folder / "security"), keys.read(metrics_token_path(keys.path())),
             secret);
  keys.write(folder / "cafmq@.service", unit_text(), readable);
  keys.write(folder / "install", install_text(layout, machine), executable);
}

/// For a file of another program, whose edits the cluster file cannot hold. Returns a note.
std::string write_saving_edits(const init_options& options, const fs::path& file,
                               const std::string& text, security_folder& keys) {
  const auto original = options.original_of("operator", file.filename());
  const auto present = fs::exists(file) ? read_file(file) : text;
  const bool may_be_edited =
    present != text && (!fs::exists(original) || present != read_file(original));
  const auto saved = file.string() + ".previous";
  if (may_be_edited) keys.write(saved, present, secret);
  keys.write(file, text, readable);
  keys.make_folder(original.parent_path());
  keys.write(original, text, readable);
  return may_be_edited
           ? "note: " + file.string() + " was replaced. Your edits, if any, are in " + saved + ".\n"
           : "";
}

/// Returns notes.
std::string write_for_operator(const init_options& options, const site_layouts& sites,
                               const std::vector<machine_file>& nodes, security_folder& keys) {
  const auto& [layout, second] = sites;
  const auto monitoring = options.own_folder() / "prometheus";
  keys.make_folder(monitoring);
  auto notes = write_saving_edits(options, monitoring / "prometheus.yml",
                                  prometheus_text(layout, second), keys);
  notes += write_saving_edits(options, monitoring / "alerts.yml", alerts_text(), keys);
  keys.write(monitoring / "authority.pem", keys.read(keys.path() + "/authority.pem"), readable);
  keys.write(metrics_token_path(monitoring), keys.read(metrics_token_path(keys.path())), secret);
  if (const auto file = options.own_folder() / "haproxy.cfg"; layout.balancer.empty())
    keys.remove(file);
  else
    notes +=
      write_saving_edits(options, file, haproxy_text(layout, accepts_proxy_header(nodes)), keys);
  return notes;
}

bool is_mistyped(const cluster_layout& now, const std::string& host) {
  return std::ranges::count(now.mistyped_hosts, host) > 0;
}

/// Deletes what was written for them, and leaves any other file. Returns notes.
std::string forget_mistyped_hosts(const init_options& options, const cluster_layout& before,
                                  const cluster_layout& now, security_folder& keys) {
  std::string notes;
  for (const auto& host : now.mistyped_hosts) {
    const auto folder = fs::path{options.folder} / host;
    const auto security = folder / "security";
    const auto own = node_paths(keys.path(), host), copies = node_paths(security, host);
    for (const auto& node : nodes_on(before, *before.machine(host))) {
      keys.remove(options.file_of(host, node));
      keys.remove(options.original_of(host, node));
    }
    for (const fs::path& file : std::initializer_list<fs::path>{
           own.certificate, own.key, copies.authorities, copies.certificate, copies.key,
           metrics_token_path(security), folder / "cafmq@.service", folder / "install"})
      keys.remove(file);
    for (const auto& empty : {security / "nodes", security, folder / ".generated", folder})
      keys.remove_folder_if_empty(empty);
    notes.append("note: ").append(host).append(
      " is taken for a typo, and its files are deleted.\n");
  }
  return notes;
}

/// A host that has no successor leaves its work to the others. If it is listed again, it counts as
/// an empty machine, so only the former layout undoes a mistaken removal. Returns notes.
std::string save_former_layout(const fs::path& file, const cluster_layout& before,
                               const cluster_layout& now, security_folder& keys) {
  if (before.machines.empty() || now.machines.empty()) return {};
  const auto copy_with = [&](const std::string& host) { return file.string() + ".with-" + host; };
  std::string notes;
  for (const auto& host : before.hosts())
    if (now.machine(host) == nullptr && !now.successors.contains(host) && !is_mistyped(now, host))
      keys.write(copy_with(host), read_file(file), readable);
  for (const auto& host : now.hosts())
    if (before.machine(host) == nullptr && fs::exists(copy_with(host)))
      notes.append("note: ")
        .append(host)
        .append(
          " returns as an empty machine. If it was removed by mistake, and you have installed "
          "nothing since, skip the steps below. Run this, and repeat the command:\n  mv ")
        .append(copy_with(host))
        .append(" ")
        .append(file.string()) += '\n';
  return notes;
}

bool has_changed(const security_folder& keys, const fs::path& path) {
  return std::ranges::any_of(keys.written(), [&](const auto& one) {
    return one.path.find("/.generated/") == std::string::npos
           && (one.path == path || one.path.starts_with(path.string() + "/"))
           && std::string_view{one.result} != "unchanged";
  });
}

cluster_layout with_machines_of(cluster_layout first, const cluster_layout& second) {
  first.machines.insert(first.machines.end(), second.machines.begin(), second.machines.end());
  return first;
}

/// Whether it gets the controller or a replica of a machine that has left.
bool takes_over(const cluster_layout& before, const cluster_layout& now, const std::string& host) {
  if (before.machine(host) == nullptr || now.machine(host) == nullptr) return false;
  return before.machine(host)->controller_id != now.machine(host)->controller_id
         || std::ranges::any_of(before.brokers, [&](const layout_broker& one) {
              return std::ranges::count(one.hosts, host)
                     < std::ranges::count(nodes_on(now, *now.machine(host)), one.name);
            });
}

/// For a machine that has left `site`.
std::string steps_without(const init_options& options, const layout_machine& old,
                          const cluster_layout& site) {
  auto retire = "Keep the nodes of " + old.host + " stopped, and delete "
                + (fs::path{options.folder} / old.host).string() + ".\n";
  if (site.machines.empty()) return retire; // the whole site has left
  const auto successor = site.successors.find(old.host);
  const auto heir = successor != site.successors.end()
                      ? *site.machine(successor->second)
                      : std::ranges::max(site.machines, {}, &layout_machine::controller_id);
  const auto replace = [&](const std::string& host) {
    return "  cafmq cluster controller replace " + controller_address({host}) + " "
           + controller_address(heir) + "\n";
  };
  const auto then = "Then" + (site.site.empty() ? "" : ", while site " + site.site + " is active,")
                    + " replace the controller (if all machines are empty, repeat this command "
                      "with --rebuild instead):\n";
  if (!is_mistyped(site, old.host))
    return (old.controller_id > 0 && site.has_replaced_controller() ? then + replace(old.host) : "")
           + retire;
  // The replacement in which the name was mistyped is still to be done.
  if (old.controller_id > 0 && heir.controller_id == old.controller_id
      && !heir.predecessors.empty())
    return then + replace(heir.predecessors.back().host);
  if (old.address.empty()) return {};
  return "Only if you have installed " + old.host + ": keep its nodes stopped"
         + (old.controller_id > 0 ? ", and replace its controller:\n" + replace(old.host) : ".\n");
}

std::string steps_text(const init_options& options, const site_layouts& former,
                       const site_layouts& sites, const security_folder& keys) {
  const auto& [first, second] = sites;
  const auto before = with_machines_of(former.first, former.second);
  const auto layout = with_machines_of(first, second);
  std::string added, changed, text;
  const auto folder_of_machine = [&](const auto& one) {
    return fs::path{options.folder} / one.host;
  };
  for (const auto& one : layout.machines)
    if (has_changed(keys, folder_of_machine(one))) {
      const bool is_first = before.machine(one.host) == nullptr || options.request.is_rebuild
                            || takes_over(former.first, first, one.host)
                            || takes_over(former.second, second, one.host);
      (is_first ? added : changed) += "  " + folder_of_machine(one).string() + "\n";
    }
  if (!added.empty())
    text +=
      "Copy each of these folders to its machine, and run its script install as root:\n" + added;
  text += "Operate the cluster with:\n  export CAFMQ_CONFIG=" + keys.path() + "/operator.json\n";
  for (const auto& old : before.machines)
    if (layout.machine(old.host) == nullptr)
      text +=
        steps_without(options, old, former.first.machine(old.host) != nullptr ? first : second);
  if (!changed.empty())
    text += "Copy and install these folders again, one machine at a time:\n" + changed;
  if (const auto file = options.own_folder() / "haproxy.cfg"; has_changed(keys, file))
    text += "Give " + file.string() + " to HAProxy on " + layout.balancer + ".\n";
  if (const auto folder = options.own_folder() / "prometheus"; has_changed(keys, folder))
    text += "Give the files in " + folder.string() + " to Prometheus.\n";
  return text + "Check the result with cafmq doctor. Keep " + options.own_folder().string()
         + " off the machines, and save it: it has the settings and the authority's key.\n";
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

void write_nodes(const init_options& options, const site_layouts& sites,
                 const std::vector<machine_file>& nodes, const security_choice& choice,
                 security_folder& keys) {
  keys.create();
  keys.ensure_operator();
  std::vector<settings> all;
  all.reserve(nodes.size());
  for (const auto& node : nodes)
    all.push_back(node.values);
  write_client_files(keys, all, choice);
  for (const auto* site : {&sites.first, &sites.second})
    for (const auto& machine : site->machines)
      write_machine(options, *site, machine, keys);
  for (const auto& one : nodes) {
    keys.write(options.file_of(one.id.host, one.id.node), one.text,
               one.values.has("broker") ? secret : readable);
    keys.write(options.original_of(one.id.host, one.id.node), one.text, secret);
  }
}

/// It only records the changes of files. A repeated command completes an interrupted one.
planned_change plan_cluster(const init_options& options) {
  auto before = stored_layouts(options);
  const auto former = stored_nodes(options, before);
  recover_first_controllers(before.first, former);
  recover_first_controllers(before.second, former);
  const auto path = options.main_file();
  const auto text = fs::exists(path) ? read_file(path) : "";
  const auto stored =
    fs::exists(path) ? read_cluster_file(text, path) : cluster_file_of(before, path);
  security_folder keys{options.own_folder(), std::chrono::days{options.days}, std::nullopt};
  keys.begin();
  if (!fs::exists(keys.path() + "/admin-password") && fs::exists(keys.path() + "/admin.json"))
    throw command_failed(exit_code::wrong_use,
                         keys.path()
                           + "/admin-password is missing; write the admin's password into it, "
                             "which admin.json there has as secretKey");
  const security_choice choice{.admin = "admin:" + keys.admin_password()};
  auto file = stored;
  auto notes = import_edits(file, before, former, choice);
  if (std::random_device random; before.first.id.empty() || options.request.is_rebuild)
    before.first.id = std::to_string(random()) + std::to_string(random());
  auto sites = apply_options(file, before, options.request);
  auto& [layout, second] = sites;
  notes += find_addresses(layout) + find_addresses(second);
  if (layout.balancer.empty())
    notes += "note: without --balancer, the sends of Apache's remoting clients can fail for 30 s "
             "when the proxy that they use stops.\n";
  if (!second.machines.empty() && layout.balancer.empty())
    notes += "note: without --balancer, give Apache's clients only the name servers of the active "
             "site. A Java client that lists a stopped name server can fail its first send.\n";
  check_distinct(with_machines_of(layout, second));
  const auto nodes = generate_nodes(file, sites, former, choice);
  keys.make_folder(options.own_folder());
  keys.write(path, !text.empty() && to_text(file) == to_text(stored) ? text : to_text(file),
             secret);
  if (!options.request.is_rebuild) {
    notes += save_former_layout(options.layout_file(), before.first, layout, keys);
    notes += save_former_layout(options.standby_file(), before.second, second, keys);
  }
  if (!second.machines.empty()) keys.write(options.standby_file(), to_text(second), readable);
  keys.write(options.layout_file(), to_text(layout), readable);
  if (second.machines.empty()) keys.remove(options.standby_file());
  write_nodes(options, sites, nodes, choice, keys);
  notes += write_for_operator(options, sites, nodes, keys);
  notes += forget_mistyped_hosts(options, before.first, layout, keys);
  notes += forget_mistyped_hosts(options, before.second, second, keys);
  change_plan plan{.summary = "write the cluster's files to " + options.folder};
  add_changed_layout(plan, before, sites, options.request);
  for (const auto& one : nodes)
    if (const auto old = std::ranges::find(former, one.id, &machine_file::id); old != former.end())
      add_changed_settings(plan, one.id.text(), old->text, one.text);
  return plan_files(std::move(plan), keys,
                    notes + changed_settings_text(former, nodes)
                      + changed_layout_text(file, before, sites, options.request)
                      + steps_text(options, before, sites, keys));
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
  init->add_flag("--rebuild", request.is_rebuild,
                 "Write the folders for empty machines, with a new set of controllers");
  init->add_flag("--json", options->json, "JSON for scripts: one object per file");
  add_plan_flags(*init, options->flags);
  init->footer(
    "FOLDER/operator/cluster.json describes the cluster: edit it, and repeat the command. "
    "Options, and edits of the machines' files, are saved there. A new host replaces one "
    "that is no longer listed. --brokers only adds names. Keys and the password are kept.");
  init->callback([&chosen, options] {
    chosen = [options] {
      try {
        return run_file_change(options->flags, options->json,
                               [&] { return plan_cluster(*options); });
      } catch (const fs::filesystem_error& problem) {
        throw command_failed(exit_code::failed,
                             problem.path1().string() + ": " + problem.code().message());
      }
    };
  });
}

} // namespace cafmq::program

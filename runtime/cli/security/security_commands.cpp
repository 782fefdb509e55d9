#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>
#include <pwd.h>

#include "config/config_check.hpp"
#include "config/config_reader.hpp"
#include "runtime/cli/deployment/cluster_changes_text.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/cli/local_cluster/local_cluster.hpp"
#include "runtime/cli/security/security_folder.hpp"
#include "runtime/deployment/secured_settings.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct security_options {
  std::string folder;
  std::string mode = "required";
  bool nodes_only = false;
  std::vector<std::string> hosts;
  std::vector<std::string> extra_nodes;
  std::string installed_path;
  std::string owner;
  int days = 730;
  bool json = false;
  plan_flags flags;

  security_folder open() const {
    std::optional<security_folder::owner> ids;
    if (!owner.empty()) {
      const auto* user = ::getpwnam(owner.c_str());
      if (user == nullptr)
        throw command_failed(exit_code::wrong_use, "--owner: there is no user " + owner);
      ids = {user->pw_uid, user->pw_gid};
    }
    security_folder result{folder, std::chrono::days{days}, ids};
    result.begin();
    return result;
  }
};

struct node_file {
  std::string name;
  std::string path;
  std::string text;
  settings values;
};

/// The files of the folder that run a role.
std::vector<node_file> read_deployment(const security_options& options) {
  if (!options.extra_nodes.empty() && !std::filesystem::exists(options.folder)) return {};
  std::vector<node_file> nodes;
  std::vector<config_fault> faults;
  for (const auto& path : configuration_files_in(options.folder)) {
    auto text = read_file(path);
    auto read = read_settings(text, path);
    // An address that is unprotected now is judged after the change.
    std::ranges::copy_if(read.faults, std::back_inserter(faults), [](const config_fault& fault) {
      return !fault.path.ends_with(".bindAddress") && fault.path != "broker.aclEnable";
    });
    if (read.values.has("namesrv") || read.values.has("controller") || read.values.has("broker"))
      nodes.push_back({path.stem(), path, std::move(text), std::move(read.values)});
  }
  if (!faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(faults));
  if (nodes.empty() && options.extra_nodes.empty())
    throw command_failed(exit_code::wrong_use,
                         options.folder
                           + " has no JSON configuration file of a node; see config/defaults, or "
                             "use --node for certificates only");
  return nodes;
}

/// Where the nodes find the folder `security`: as given, else as before, else where it is now.
std::string installed_folder(const security_options& options, const std::vector<node_file>& nodes,
                             const security_folder& folder) {
  auto result = options.installed_path;
  for (const auto& node : nodes) {
    const auto& present = node.values.node.cluster_tls.cert_path;
    // A file that was copied for a new node still names the certificate of its original.
    const auto before = folder_of(present, std::filesystem::path{present}.stem());
    if (!before && !present.empty())
      throw command_failed(exit_code::wrong_use,
                           node.path + " uses a certificate from another authority (" + present
                             + "); set node.clusterTlsMode there yourself, or remove its paths");
    if (result.empty() && before) result = *before;
  }
  return result.empty() ? folder.path() : result;
}

security_choice choice_of(const security_options& options, const std::vector<node_file>& nodes,
                          const security_folder& folder) {
  const bool is_required = options.mode == "required";
  security_choice choice{is_required ? cluster_tls_mode::required : cluster_tls_mode::both,
                         is_required && !options.nodes_only, ""};
  for (const auto& node : nodes) // a store that has its first user takes no other
    if (choice.admin.empty()) choice.admin = node.values.broker.init_authentication_user;
  if (choice.admin.empty()) choice.admin = "admin:" + folder.admin_password();
  return choice;
}

planned_change plan_written(const security_options& options, change_plan plan,
                            const security_folder& folder, const std::string& advice) {
  text_table table{{"file", "result"}};
  for (const auto& [path, result] : folder.written())
    table.add({std::filesystem::proximate(path, options.folder), result});
  return plan_files(std::move(plan), folder, table.render() + "\n" + advice + "\n");
}

std::string advice_after_init(const security_folder& folder, const security_choice& choice) {
  std::string text =
    choice.mode == cluster_tls_mode::both
      ? "Restart the nodes one by one. Then repeat this command without --mode, "
        "and restart them again.\n"
      : "Start the nodes. A running cluster without TLS needs --mode both first.\n";
  if (choice.secures_applications)
    text += "Applications need authority.pem and a user (cafmq user create).\n";
  return text + "Keep authority.key off the nodes; only these commands need it.\n"
         + "To operate the cluster:  export CAFMQ_CONFIG=" + folder.path() + "/operator.json";
}

std::string wrong_host(const std::string& host) {
  return is_ip_address(host)
             || (is_address(host + ":1") && !host.starts_with('[') && !host.starts_with('.'))
           ? ""
           : "'" + host + "' is not a DNS name or an IP address";
}

/// Checks everything before it writes anything, and changes the nodes' files last.
planned_change plan_security(const security_options& options) {
  auto nodes = read_deployment(options);
  auto folder = options.open();
  auto choice = choice_of(options, nodes, folder);
  const auto installed = installed_folder(options, nodes, folder);
  // A console acts with its node's certificate, so it must not trust loopback either.
  if (choice.mode == cluster_tls_mode::required)
    choice.console_users = installed + "/console-users";
  std::vector<settings> all;
  std::vector<std::string> texts_before;
  for (auto& node : nodes) {
    texts_before.push_back(node.text);
    node.text = secured_text(node.text, node.values, node_paths(installed, node.name), choice);
    all.push_back(usable(read_settings(node.text, node.path)));
  }
  const auto hosts_for = [&](const settings& node) {
    auto hosts = hosts_of_node(node, all);
    hosts.insert(hosts.end(), options.hosts.begin(), options.hosts.end());
    return hosts;
  };
  folder.create();
  for (const auto& node : nodes)
    folder.ensure_node(node.name, hosts_for(node.values));
  for (const auto& name : options.extra_nodes) {
    auto hosts = hosts_for({});
    if (wrong_host(name).empty()) hosts.push_back(name);
    folder.ensure_node(name, hosts);
  }
  folder.ensure_operator();
  write_client_files(folder, all, choice);
  using enum security_folder::secrecy;
  for (const auto& node : nodes)
    folder.write(node.path, node.text, node.values.has("broker") ? secret : readable);
  change_plan plan{.summary = "secure the nodes of " + options.folder};
  for (std::size_t i = 0; i < nodes.size(); ++i)
    add_changed_settings(plan, nodes[i].name, texts_before[i], nodes[i].text);
  std::string notes;
  for (std::size_t i = 0; i < nodes.size(); ++i)
    if (all[i].console.use_tls && !nodes[i].values.console.use_tls)
      notes += "The console of " + nodes[i].name
               + " now uses HTTPS. Change its health checks and scrapes when you restart it.\n";
  return plan_written(options, std::move(plan), folder, notes + advice_after_init(folder, choice));
}

std::string wrong_node_name(const std::string& name) {
  return name.empty() || name.starts_with('.') || name.find('/') != std::string::npos
           ? "'" + name + "' cannot be the name of a file"
           : "";
}

CLI::App* add_security_command(CLI::App& security, const char* name, const char* about,
                               security_options& options) {
  auto* command = security.add_subcommand(name, about);
  command
    ->add_option("FOLDER", options.folder, "A directory with a configuration file for each node")
    ->required();
  command->add_flag("--json", options.json, "JSON for scripts: one object per file");
  add_plan_flags(*command, options.flags);
  return command;
}

void add_days(CLI::App& command, security_options& options) {
  command.add_option("--days", options.days, "Lifetime of new certificates; 730 by default")
    ->check(CLI::Range(1, 3'650));
}

void add_init_options(CLI::App& init, security_options& options) {
  init
    .add_option("--mode", options.mode,
                "required, or both as the first step for a running cluster; both leaves "
                "applications as they are")
    ->check(CLI::IsMember({"required", "both"}));
  init.add_flag("--nodes-only", options.nodes_only,
                "Do not yet require TLS and a user from applications");
  init.add_option("--host", options.hosts, "Another DNS name or IP address for all certificates")
    ->type_name("HOST")
    ->check(wrong_host)
    ->allow_extra_args(false);
  init
    .add_option("--node", options.extra_nodes,
                "Also certify a node that has no file in FOLDER, under this host name")
    ->type_name("NAME")
    ->check(wrong_node_name)
    ->allow_extra_args(false);
  init
    .add_option(
      "--path", options.installed_path,
      "Where the nodes will find the directory security, if it is copied to other machines")
    ->type_name("DIR");
  init.add_option("--owner", options.owner, "The user who runs the nodes, and must own the files")
    ->type_name("USER");
  add_days(init, options);
  init.footer("Repeat it after adding a node or changing an address: valid certificates and the "
              "password are kept.");
}

} // namespace

void add_security_commands(CLI::App& app, action& chosen) {
  auto* security = app.add_subcommand("security", "Set up and rotate a cluster's certificates");
  security->require_subcommand(1);
  auto options = std::make_shared<security_options>();

  auto* init = add_security_command(
    *security, "init",
    "Create an authority, certificates and an admin password, and write the settings", *options);
  add_init_options(*init, *options);
  init->callback([&chosen, options] {
    chosen = [options] {
      return run_file_change(options->flags, options->json,
                             [&] { return plan_security(*options); });
    };
  });

  const auto add_step = [&](const char* name, const char* about, void (security_folder::*step)(),
                            const char* advice, const change_plan& plan) {
    auto* command = add_security_command(*security, name, about, *options);
    const change_planner planner = [=] {
      auto folder = options->open();
      (folder.*step)();
      const auto is_same = [](const auto& one) {
        return std::string_view{one.result} == "unchanged";
      };
      return plan_written(
        *options, std::ranges::all_of(folder.written(), is_same) ? change_plan{plan.summary} : plan,
        folder, advice);
    };
    command->callback([&chosen, options, planner] {
      chosen = [=] { return run_file_change(options->flags, options->json, planner); };
    });
    return command;
  };
  add_days(
    *add_step("renew", "Issue new keys and certificates for all nodes and the operator",
              &security_folder::renew,
              "Copy these files to their nodes, which load them without a restart.",
              {.summary = "replace the keys and certificates of all nodes and the operator"}),
    *options);
  add_step(
    "add-authority", "Begin to replace the authority: trust a new one beside it",
    &security_folder::add_authority,
    "Give authority.pem to all nodes, operators and applications. Then run cafmq security "
    "renew.",
    {.summary = "add a new authority",
     .warnings =
       {"the key of the present authority will be replaced, so it can issue no more certificates"},
     .is_dangerous = true});
  add_step("drop-authority", "Finish replacing the authority: stop trusting the old one",
           &security_folder::drop_old_authority,
           "Give authority.pem to all nodes, operators and applications. Established connections "
           "stay open until their node restarts.",
           {.summary = "stop trusting the old authority",
            .warnings = {"nodes with the new authority.pem refuse all certificates of the old "
                         "authority; each node and operator must already have its renewed one"},
            .is_dangerous = true});
}

} // namespace cafmq::program

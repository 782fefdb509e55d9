#include "runtime/cli/deployment/rollout_command.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "config/config_reader.hpp"
#include "config/tls_settings.hpp"
#include "messages/gateway_requests.hpp"
#include "runtime/admin/node_restart.hpp"
#include "runtime/admin/restart_rules.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"
#include "runtime/cli/deployment/systemd_unit.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/console/ready_probe.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/net/tls_dial.hpp"

namespace cafmq::program {

namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds service_stop_limit{30}; ///< TimeoutStopSec of the unit
/// While the package's preinst keeps this folder, the services start the program in it.
constexpr const char* release_1_folder = "/usr/lib/cafmq-1.x";

struct rollout_options : change_options {
  std::string folder; ///< empty: the running nodes restart with their installed files
  std::vector<std::string> nodes;
  std::vector<std::string> removed;
  std::string previous_program; ///< replaces this program if a node fails
  int timeout_seconds = 600;
  bool force = false;
};

struct rollout_node {
  std::string name;
  std::string text{};
  settings values{};
  std::string former_text{}; ///< empty: it is new
  settings former{};
  bool needs_start = false; ///< by the plan

  std::string service() const { return "cafmq@" + name; }
  service_state state() const { return state_of_service(service()); }
  bool is_active() const { return state() == service_state::running; }
  bool is_stopped() const { return state() == service_state::stopped; }
  std::string file() const { return fs::path{installed_config_folder} / (name + ".json"); }
  std::string previous_file() const { return file() + ".previous"; }
  /// Exists until the node has served, so an interrupted or failed restart is repeated.
  std::string pending_file() const { return file() + ".pending"; }
};

rollout_node read_rollout_node(const std::string& folder, const std::string& name) {
  rollout_node node{name};
  const auto source = folder.empty() ? node.file() : folder + "/" + name + ".json";
  node.text = read_file(source);
  node.former = node.values = usable(read_settings(node.text, source));
  const auto former = fs::exists(node.pending_file()) ? node.previous_file() : node.file();
  if (!fs::exists(former)) return node;
  node.former_text = read_file(former);
  if (auto read = read_settings(node.former_text, former); read.faults.empty())
    node.former = std::move(read.values);
  return node;
}

std::vector<rollout_node> read_rollout_nodes(const rollout_options& options) {
  auto names = options.nodes;
  if (options.folder.empty()) {
    for (const auto& entry : fs::directory_iterator{installed_config_folder})
      if (const rollout_node node{entry.path().stem()};
          entry.path().extension() == ".json"
          && (!node.is_stopped() || fs::exists(node.pending_file())))
        names.push_back(node.name);
    std::ranges::sort(names, {}, [](const auto& one) {
      return std::pair{one != name_server_node, one};
    });
  }
  std::vector<rollout_node> nodes;
  nodes.reserve(names.size());
  for (const auto& name : names)
    nodes.push_back(read_rollout_node(options.folder, name));
  return nodes;
}

class machine_rollout {
public:
  explicit machine_rollout(const rollout_options& options)
      : options_(options), nodes_(read_rollout_nodes(options)) {
    const auto server = read_rollout_node(options.folder, name_server_node).values;
    host_ = fs::path{server.node.cluster_tls.cert_path}.stem();
    port_ = server.name_server.listen_port;
    client_ = client_of_node(server);
    client_.namesrv_addr = {host_ + ":" + std::to_string(port_)};
    controllers_ = server.controller.controller_peers;
    for (const auto& one : nodes_)
      if (!one.values.broker.controller_addr.empty()) {
        client_.namesrv_addr = one.values.broker.namesrv_addr;
        controllers_ = one.values.broker.controller_addr;
      }
  }

  /// It never asks: scripts of packages run it.
  planned_change plan() {
    if (const auto problems = options_.force ? "" : check(); !problems.empty())
      fail(problems + "Nothing was changed.");
    // Stopped nodes go first, because the restarts may have to wait for them.
    std::stable_partition(nodes_.begin(), nodes_.end(),
                          [](const auto& one) { return !one.is_active(); });
    change_plan plan{.summary = "roll out to the nodes of " + host_ + " in this order"};
    if (!options_.folder.empty())
      for (const auto& [from, to] : key_files())
        if (!fs::exists(to) || read_file(from) != read_file(to))
          plan.steps.push_back({"file " + to, {}, {}, fs::exists(to) ? "installed" : "", "new"});
    for (const auto& name : options_.removed)
      if (const rollout_node node{name}; fs::exists(node.file()))
        plan.steps.push_back({node.service(), {}, {}, "installed", ""});
    for (auto& node : nodes_)
      add_steps(plan, node);
    if (options_.force)
      plan.warnings.emplace_back("no restart waits for the cluster, so clients may see an outage");
    return {std::move(plan), [this] { return apply(); }};
  }

private:
  void add_steps(change_plan& plan, rollout_node& node) const {
    constexpr const char* states[] = {"stopped", "starting", "running"};
    const auto state = node.state();
    const bool is_changed = node.text != node.former_text;
    node.needs_start = state == service_state::stopped || options_.folder.empty() || is_changed
                       || fs::exists(node.pending_file());
    if (is_changed && !options_.folder.empty())
      plan.steps.push_back(
        {"file " + node.file(), {}, {}, node.former_text.empty() ? "" : "installed", "new"});
    if (node.needs_start)
      plan.steps.push_back({node.service(),
                            {},
                            "process",
                            states[static_cast<std::size_t>(state)],
                            state == service_state::stopped ? "started" : "restarted"});
  }

  change_result apply() {
    change_result outcome;
    if (!options_.folder.empty())
      for (const auto& [from, to] : key_files())
        put(to, read_file(from));
    for (const auto& name : options_.removed)
      remove({name}, outcome);
    for (const auto& node : nodes_) {
      outcome.brokers.push_back({node.service(), change_state::not_done});
      if (!outcome.error) apply_to(node, outcome);
      if (!node.needs_start) outcome.brokers.pop_back(); // it is no part of the change
    }
    return outcome;
  }

  void apply_to(const rollout_node& node, change_result& outcome) {
    auto& state = outcome.brokers.back().state;
    try {
      if (node.needs_start) {
        update(node, state);
      } else {
        require_mounts(node.service(), node.values);
        if (!node.is_active() && !systemctl({"start", node.service()})) // joins the start under way
          fail(node.service() + " did not start. See: journalctl -u " + node.service());
      }
      if (!options_.folder.empty() && !systemctl({"enable", "--quiet", node.service()}))
        fail(node.service() + " runs, but cannot be enabled");
    } catch (const command_failed& end) {
      outcome.error = {errc::service_not_available, end.what()};
      return;
    }
    state = change_state::done;
    report(node, node.needs_start ? "started" : "was running",
           node.needs_start ? " is running\n" : " is running, and was not restarted\n", outcome);
  }

  /// People see each node as soon as it is done.
  void report(const rollout_node& node, const char* word, const char* text,
              change_result& outcome) const {
    outcome.json_lines.push_back(json_line{}.text("node", node.name).text("action", word).str());
    if (!options_.json) print(node.service() + text);
  }

  [[noreturn]] static void fail(const std::string& why) {
    throw command_failed(exit_code::failed, why);
  }

  void put(const std::string& file, const std::string& text) {
    files_.write(file, text, security_folder::secrecy::secret);
  }

  certificate_paths new_keys() const { return node_paths(options_.folder + "/security", host_); }

  /// What is known to fail before anything has changed, a line each.
  std::string check() {
    if (auto problem = check_release(); !problem.empty()) return problem;
    std::string problems;
    for (const auto& node : nodes_)
      problems += unusable_paths(node.values, node.name + ".json");
    for (const auto& name : options_.removed)
      if (const rollout_node node{name}; !node.is_stopped())
        problems.append(name)
          .append(" was removed from cluster.json, but still runs. Drain it with cafmq cluster "
                  "drain, and then run: systemctl stop ")
          .append(node.service()) += '\n';
    if (!options_.folder.empty()) problems += check_keys();
    const auto leaves_sites = [](const rollout_node& one) {
      return one.former.broker.has_other_site() && !one.values.broker.has_other_site();
    };
    if (std::ranges::any_of(nodes_, leaves_sites))
      if (const auto site = administration::site_state(cluster(), waiting());
          !site || administration::is_standby_site(*site))
        problems += "the other site was removed from cluster.json, but this one is not active. Run "
                    "cafmq site promote first\n";
    return problems;
  }

  /// A name server of release 1.x closes the connection before the TLS handshake.
  std::string check_release() const {
    if (fs::exists(release_1_folder))
      return "the nodes of this machine run release 1.x, so they cannot restart one by one. See "
             "docs/upgrading.md, section Upgrade from 1.x\n";
    const auto tls = tls_dialing_of(client_);
    if (!tls || !*tls) return {};
    const auto link = dial_node({host_, port_}, client_.connect_timeout, **tls);
    return !link && code_of(link.error()) == errc::not_supported ? sentence(link.error()) + "\n"
                                                                 : "";
  }

  /// Running nodes reload their keys at once, and must still reach those that have the old ones.
  std::string check_keys() const {
    auto renewed = client_;
    renewed.tls_cert_path = new_keys().certificate;
    renewed.tls_key_path = new_keys().key;
    renewed.tls_trust_cert_path = new_keys().authorities;
    const auto before = tls_dialing_of(client_), after = tls_dialing_of(renewed);
    if (!after) return sentence(after.error()) + "\n";
    const auto link = [&](const tls_dialing& tls) {
      return dial_node({host_, port_}, client_.connect_timeout, tls);
    };
    if (!before || !*before || !link(**before)) return {};
    const auto linked = link(**after);
    return linked ? ""
                  : "the new certificates do not work with the installed ones: "
                      + sentence(linked.error())
                      + ". Install after each step of a rotation: docs/security.md\n";
  }

  /// Each file of the folder, and where it is installed.
  std::vector<std::pair<std::string, std::string>> key_files() const {
    const auto from = new_keys(), to = node_paths(installed_security_folder, host_);
    std::vector<std::pair<std::string, std::string>> files{
      {from.authorities, to.authorities}, {from.key, to.key}, {from.certificate, to.certificate}};
    if (const auto token = metrics_token_path(options_.folder + "/security"); fs::exists(token))
      files.emplace_back(token, metrics_token_path(installed_security_folder));
    return files;
  }

  void remove(const rollout_node& node, change_result& outcome) const {
    if (!fs::exists(node.file())) return;
    if (!systemctl({"disable", "--quiet", "--now", node.service()}))
      fail(node.service() + " cannot be disabled");
    forget_mounts(node.service());
    fs::remove(node.previous_file());
    fs::remove(node.pending_file());
    fs::remove(node.file()); // last, so that an interrupted removal is repeated
    outcome.brokers.push_back({node.service()});
    report(node, "removed", " is removed, and its store is kept\n", outcome);
  }

  const cluster_questions& cluster() {
    if (!cluster_) {
      client_callbacks quiet; // lost connections are expected
      quiet.log = [](const log_line&) {};
      cluster_.emplace(client{client_, quiet});
    }
    return requests_of(*cluster_);
  }

  administration::restart_options waiting() const {
    return {.timeout = std::chrono::seconds{options_.timeout_seconds},
            .controllers = controllers_,
            .report_wait = say};
  }

  /// `prepare` runs once the node may stop.
  administration::restart_outcome restart(const rollout_node& node, const settings& values,
                                          bool is_serving, bool waits,
                                          const std::function<void()>& prepare) {
    const auto restart_service = [&] {
      prepare();
      require_mounts(node.service(), values);
      const auto limit = service_stop_limit + std::chrono::seconds{options_.timeout_seconds};
      const bool has_started =
        systemctl({"restart", node.service()}, waits ? limit : std::chrono::seconds{0});
      return std::string{has_started ? "" : "it did not start"};
    };
    if (!waits) return {restart_service()};
    const auto probe = [&](const cluster_report& site) {
      // The balancer checks a name server in the same way as before. A standby is never ready.
      const auto& probed = values.has("namesrv") ? node.former : values;
      if (!probed.has("console")) return std::string{};
      const bool stands_by = values.has("namesrv") && administration::is_standby_site(site);
      return web::probe_console(host_, probed.console, stands_by ? "/health" : "/ready");
    };
    return administration::restart_node(
      cluster(), {node.service(), host_, node.former, values, is_serving},
      {restart_service, [&] { return !node.is_active(); }, probe}, waiting());
  }

  /// A hard link needs no disk space, and the rename leaves no moment without a program.
  void restore_program() const {
    const std::string installed = "/usr/bin/cafmq"; // a symbolic link in the portable packages
    const auto staged = installed + ".rollback";
    fs::remove(staged);
    fs::create_hard_link(options_.previous_program, staged);
    fs::rename(staged, installed);
  }

  /// Returns a sentence on the result.
  std::string roll_back(const rollout_node& node, bool waits) {
    const bool is_upgrade = !options_.previous_program.empty();
    if (is_upgrade) restore_program();
    put(node.file(), node.former_text);
    systemctl({"reset-failed", node.service()});
    const std::string previous = is_upgrade ? "its previous program" : "its previous file";
    if (const auto why = restart(node, node.former, false, waits, [] {}).problem; !why.empty())
      return "It also fails with " + previous + ": " + why + ". ";
    fs::remove(node.pending_file());
    return "It runs with " + previous + " again. ";
  }

  /// A folder's stopped node is only started: the first machine of a cluster cannot serve alone.
  void update(const rollout_node& node, change_state& reached) {
    const auto state = node.state();
    const bool is_serving = state == service_state::running;
    const bool waits = (is_serving || options_.folder.empty()) && !options_.force;
    const bool can_roll_back =
      !node.former_text.empty()
      && (node.text != node.former_text || !options_.previous_program.empty());
    const auto [why, has_stopped] = restart(node, node.values, is_serving, waits, [&] {
      reached = change_state::partly_done;
      if (can_roll_back || state != service_state::stopped) {
        put(node.previous_file(), node.former_text);
        put(node.pending_file(), "");
      }
      if (!options_.folder.empty()) put(node.file(), node.text);
    });
    if (!has_stopped)
      fail(node.service() + " was not restarted, because " + why
           + ". See cafmq doctor, and repeat this; --force restarts it anyway");
    if (!why.empty())
      fail(node.service() + " failed: " + why + ". " + (can_roll_back ? roll_back(node, waits) : "")
           + "See: journalctl -u " + node.service());
    fs::remove(node.pending_file());
  }

  const rollout_options& options_;
  std::vector<rollout_node> nodes_;
  std::string host_;
  std::uint16_t port_ = 0; ///< of this machine's name server
  client_config client_;
  std::vector<std::string> controllers_;
  security_folder files_{installed_config_folder, {}, service_user()};
  std::optional<admin> cluster_;
};

exit_code roll_out(const rollout_options& options) {
  if (::geteuid() != 0) throw command_failed(exit_code::wrong_use, "run it as root");
  const int lock = ::open(installed_security_folder, O_RDONLY | O_CLOEXEC); // held until the exit
  if (lock < 0)
    throw command_failed(
      exit_code::wrong_use,
      "this is not a machine of cafmq cluster init; run the script install of its folder");
  if (::flock(lock, LOCK_EX | LOCK_NB) != 0)
    throw command_failed(exit_code::failed, "another rollout is running on this machine");
  std::signal(SIGHUP, SIG_IGN); // a lost terminal must not prevent a rollback
  machine_rollout rollout{options};
  return run_change(options, [&] { return rollout.plan(); });
}

} // namespace

void add_rollout_command(CLI::App& cluster, action& chosen) {
  auto options = std::make_shared<rollout_options>();
  auto* command = cluster.add_subcommand(
    "rollout", "Restart the nodes of this machine one by one, while the cluster keeps serving");
  auto* folder = command->add_option(
    "FOLDER", options->folder,
    "Install this machine's folder of cluster init, and restart only the changed nodes");
  const auto add_list = [&](const char* name, auto& to, const char* about) {
    return command->add_option(name, to, about)
      ->type_name("A,B")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->needs(folder);
  };
  folder->needs(add_list("--nodes", options->nodes, "The nodes of FOLDER"));
  add_list("--removed", options->removed, "Nodes to disable; their stores are kept");
  // Only for the package's postinst, which keeps that file on the program's file system.
  command->add_option("--previous-program", options->previous_program)
    ->check(CLI::ExistingFile)
    ->group("");
  command
    ->add_option("--timeout", options->timeout_seconds,
                 "Limit of each wait, in seconds; 600 by default")
    ->check(CLI::Range(1, 86'400));
  command->add_flag("--force", options->force,
                    "Skip the checks and waits, to repair a cluster that is down");
  command->add_flag("--dry-run", options->dry_run, "Show the plan, and change nothing");
  command->add_flag("--json", options->json, "JSON for scripts: one object per line");
  command->footer(
    "The script install and package upgrades run it. Run it as root, on one machine at a time. A "
    "node that "
    "does not serve with its new file gets the previous one back, and the exit code is 1.");
  command->callback([&chosen, options] { chosen = [options] { return roll_out(*options); }; });
}

} // namespace cafmq::program

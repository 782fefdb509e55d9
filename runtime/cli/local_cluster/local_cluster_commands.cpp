#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "runtime/cli/change_command.hpp"
#include "runtime/cli/local_cluster/local_cluster.hpp"
#include "runtime/cli/local_cluster/replica_wait.hpp"
#include "runtime/cli/local_cluster/rolling_restart.hpp"
#include "runtime/cli/scenario/story_cluster.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::program {

namespace {

struct local_options : change_options {
  std::string place; ///< a folder of configuration files, or a scenario file
  std::string data;

  bool is_scenario() const { return std::filesystem::path{place}.extension() == ".json"; }

  /// Without --data it is beside the user, not beside the configuration: that may be read-only.
  local_cluster cluster() const {
    const auto path = (std::filesystem::path{place}.lexically_normal() / "").parent_path();
    const auto name = is_scenario() ? path.stem() : path.filename();
    return local_cluster{data.empty() ? name.string() + "-data" : data};
  }
};

const char* text_of(local_cluster::outcome what) {
  switch (what) {
    case local_cluster::outcome::started: return "started";
    case local_cluster::outcome::was_running: return "was running";
    case local_cluster::outcome::failed: return "failed";
    case local_cluster::outcome::stopped: return "stopped";
    case local_cluster::outcome::still_running: break;
  }
  return "does not stop";
}

change_result describe_nodes(const std::vector<local_cluster::node_result>& nodes) {
  change_result described;
  text_table table{{"node", "process", "result", "address"}};
  std::string problems;
  for (const auto& [node, what, pid, address, problem] : nodes) {
    described.json_lines.push_back(json_line{}
                                     .text("node", node)
                                     .text("address", address)
                                     .number("pid", pid)
                                     .text("result", text_of(what))
                                     .text("problem", problem)
                                     .str());
    table.add({node, pid == 0 ? "" : std::to_string(pid), text_of(what), address});
    if (!problem.empty()) problems.append(node).append(": ").append(problem) += '\n';
  }
  described.text = table.render() + problems;
  return described;
}

/// Returns whether all went well.
bool print_nodes(const local_options& options,
                 const std::vector<local_cluster::node_result>& nodes) {
  const auto described = describe_nodes(nodes);
  if (options.json)
    for (const auto& line : described.json_lines)
      print(line + "\n");
  else
    print(described.text);
  return std::ranges::none_of(nodes, [](const auto& one) {
    return one.what == local_cluster::outcome::failed
           || one.what == local_cluster::outcome::still_running;
  });
}

/// Creates the topics of a scenario and says so. Returns whether all went well.
bool add_topics(const local_options& options, const scenario::story& of,
                const client_config& as_operator) {
  text_table table{{"topic", "queues", "result"}};
  bool is_well = true;
  for (const auto& [topic, queues, problem] : create_topics(of, as_operator)) {
    is_well &= problem.empty();
    if (options.json)
      print(json_line{}.text("topic", topic).number("queues", queues).text("problem", problem).str()
            + "\n");
    table.add({topic, std::to_string(queues), problem.empty() ? "exists" : problem});
  }
  if (!options.json && !table.empty()) print("\n" + table.render());
  return is_well;
}

void print_usage(const local_cluster& cluster, const std::string& folder,
                 const scenario::story& story) {
  const auto as_operator = std::filesystem::absolute(folder) / "security/operator.json";
  if (!cluster.client().tls_cert_path.empty() && std::filesystem::exists(as_operator))
    print("To use it:   export CAFMQ_CONFIG='" + as_operator.lexically_normal().string() + "'\n");
  else if (!cluster.name_servers().empty())
    print("To use it:   export NAMESRV_ADDR='" + cluster.name_servers() + "'\n");
  if (story.has_users || story.proxies)
    print("Applications: the address and user in " + folder + "/security/admin.json\n");
}

exit_code start_cluster(const local_options& options) {
  auto cluster = options.cluster();
  scenario::story story;
  client_config topic_creator;
  auto folder = options.place;
  if (options.is_scenario()) {
    auto read = scenario::read_story(read_file(options.place), options.place);
    if (!read.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(read.faults));
    story = std::move(read.what);
    folder = cluster.data() + "/nodes";
    topic_creator = write_configurations(story, folder);
  }
  const auto nodes = cluster.start(folder);
  const bool have_started = print_nodes(options, nodes);
  if (have_started) await_failover_ready(cluster, cluster.nodes_of(folder));
  const bool is_well = have_started && add_topics(options, story, topic_creator);
  if (!options.json) {
    print("\n");
    if (have_started) print_usage(cluster, folder, story);
    if (std::ranges::any_of(nodes, [](const auto& one) { return one.pid != 0; }))
      print("To stop it:  cafmq cluster stop " + options.place
            + (options.data.empty() ? "" : " --data " + options.data) + "\n");
    print("Logs:        " + cluster.data() + "\n");
  }
  return is_well ? exit_code::ok : exit_code::failed;
}

exit_code stop_cluster(const local_options& options) {
  auto cluster = options.cluster();
  const auto stopped = cluster.stop();
  if (stopped.empty())
    throw command_failed(exit_code::not_found,
                         "no running node was started by cluster start with " + cluster.data());
  return print_nodes(options, stopped) ? exit_code::ok : exit_code::failed;
}

exit_code restart_cluster(const local_options& options) {
  if (options.is_scenario())
    throw command_failed(exit_code::wrong_use,
                         "cluster restart needs a directory of configuration files; stop and start "
                         "a scenario's cluster instead");
  auto cluster = options.cluster();
  const auto code =
    run_change(options, [&] { return plan_local_restart(cluster, options.place, describe_nodes); });
  if (code != exit_code::ok || options.dry_run) return code;
  await_failover_ready(cluster, cluster.nodes_of(options.place));
  return exit_code::ok;
}

void add_local_options(CLI::App& command, local_options& options) {
  command
    .add_option("FOLDER-OR-FILE", options.place,
                "A directory with a configuration file for each node, or a scenario file")
    ->required();
  command
    .add_option("--data", options.data,
                "The directory for logs, and for stores with relative paths; default: the name of "
                "FOLDER-OR-FILE with -data")
    ->type_name("DIR");
  command.add_flag("--json", options.json, "JSON for scripts: one object per line");
}

} // namespace

void add_local_cluster_commands(CLI::App& cluster, action& chosen) {
  auto local = std::make_shared<local_options>();
  auto* start =
    cluster.add_subcommand("start", "Start all nodes of a directory or a scenario on this machine");
  add_local_options(*start, *local);
  start->footer(
    "The nodes keep running after the command exits. Repeat it to start those that have stopped.\n"
    "Example directories are in config/defaults, such as config/defaults/multi-master.\n"
    "For a scenario it starts all nodes, and creates the topics. To run the "
    "scenario's steps, use cafmq scenario run.");
  start->callback([&chosen, local] { chosen = [local] { return start_cluster(*local); }; });

  auto* restart =
    cluster.add_subcommand("restart", "Restart the nodes of a directory one at a time");
  add_local_options(*restart, *local);
  restart->add_flag("--dry-run", local->dry_run, "Show the plan, and change nothing");
  restart->footer(
    "The cluster keeps serving: slaves are restarted before their masters, and each node only when "
    "the previous one is in sync. With controllers, each master first switches over to a slave.");
  restart->callback([&chosen, local] { chosen = [local] { return restart_cluster(*local); }; });

  auto* stop = cluster.add_subcommand("stop", "Stop the nodes that cluster start has started");
  add_local_options(*stop, *local);
  stop->footer("Exits with 3 if no node is running.");
  stop->callback([&chosen, local] { chosen = [local] { return stop_cluster(*local); }; });
}

} // namespace cafmq::program

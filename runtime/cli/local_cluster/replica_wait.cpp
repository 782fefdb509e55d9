#include "runtime/cli/local_cluster/replica_wait.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <string>
#include <thread>

#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

std::string line_of(const broker_name& name, const std::string& problem) {
  return "cafmq: " + name.value + " cannot fail over yet: " + problem
         + "; cafmq cluster show says more\n";
}

/// A line for each replication problem of a master that has controllers and a slave. It asks the
/// nodes themselves, because they register only after the election.
std::string failover_problems(admin& cluster, const std::vector<local_cluster::node>& nodes) {
  std::map<broker_name, std::vector<replication_status>> replicas;
  for (const auto& node : nodes) {
    if (!node.is_broker || node.is_learner) continue;
    const auto status = cluster.status(broker_info{{}, {}, 0, node.address});
    if (status && !status->controllers.empty())
      replicas[status->broker].push_back(status->replication);
  }
  std::string lines;
  for (const auto& [name, all] : replicas) {
    const auto master = std::ranges::find(all, broker_duty::leading, &replication_status::duty);
    if (all.size() < 2) continue;
    if (master == all.end()) {
      lines += line_of(name, "it has no master");
      continue;
    }
    for (const auto& problem : master->problems)
      lines += line_of(name, problem);
  }
  return lines;
}

} // namespace

void await_failover_ready(const local_cluster& cluster,
                          const std::vector<local_cluster::node>& nodes) {
  using namespace std::chrono_literals;
  if (cluster.name_servers().empty()) return;
  admin observer{client{cluster.client(), spoken_log()}};
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  auto problems = failover_problems(observer, nodes);
  while (!problems.empty() && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(20ms);
    problems = failover_problems(observer, nodes);
  }
  std::fputs(printable_lines(problems).c_str(), stderr);
}

} // namespace cafmq::program

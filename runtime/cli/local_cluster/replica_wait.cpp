#include "runtime/cli/local_cluster/replica_wait.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>

#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

/// A line for each replication problem of a master that has controllers and a slave.
std::string failover_problems(admin& cluster) {
  const auto brokers = cluster.brokers();
  if (!brokers) return {};
  std::string lines;
  for (const auto& broker : brokers.value()) {
    if (std::ranges::count(brokers.value(), broker.name, &broker_info::name) < 2) continue;
    const auto status = cluster.status(broker);
    if (!status || status->controllers.empty() || status->replication.duty != broker_duty::leading)
      continue;
    for (const auto& problem : status->replication.problems)
      lines += "cafmq: " + broker.name.value + " cannot fail over yet: " + problem
               + "; cafmq cluster show says more\n";
  }
  return lines;
}

} // namespace

void await_failover_ready(const local_cluster& cluster) {
  using namespace std::chrono_literals;
  if (cluster.name_servers().empty()) return;
  admin observer{client{cluster.client(), spoken_log()}};
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  auto problems = failover_problems(observer);
  while (!problems.empty() && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(20ms);
    problems = failover_problems(observer);
  }
  std::fputs(printable_lines(problems).c_str(), stderr);
}

} // namespace cafmq::program

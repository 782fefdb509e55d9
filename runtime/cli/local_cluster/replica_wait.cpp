#include "runtime/cli/local_cluster/replica_wait.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"

namespace cafmq::program {

namespace {

bool has_master_without_failover(admin& cluster) {
  const auto brokers = cluster.brokers();
  if (!brokers) return false;
  return std::ranges::any_of(brokers.value(), [&](const broker_info& broker) {
    if (std::ranges::count(brokers.value(), broker.name, &broker_info::name) < 2) return false;
    const auto status = cluster.status(broker);
    return status && !status->controllers.empty()
           && status->replication.duty == broker_duty::leading
           && !status->replication.problems.empty();
  });
}

} // namespace

void await_failover_ready(const local_cluster& cluster) {
  using namespace std::chrono_literals;
  if (cluster.name_servers().empty()) return;
  admin observer{client{cluster.client(), spoken_log()}};
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  while (has_master_without_failover(observer) && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(20ms);
}

} // namespace cafmq::program

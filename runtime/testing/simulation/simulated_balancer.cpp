#include "runtime/testing/simulation/simulated_balancer.hpp"

#include <algorithm>
#include <vector>

#include "messages/reachability.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"

namespace cafmq::simulation {

void simulated_balancer::start_health_checks() {
  checks_health_ = true;
  check_health();
}

std::string simulated_balancer::route(const std::string& client, const std::string& address) {
  clients_.insert(client);
  if (address == grpc_address(proxy_address)) return grpc_address(next_proxy(client));
  const bool is_balanced =
    address == proxy_address
    || (checks_health_ && std::ranges::count(cluster_.name_servers(), address) > 0);
  return is_balanced ? next_proxy(client) : address;
}

std::string simulated_balancer::next_proxy(const std::string& client) {
  std::vector<std::string> usable;
  for (const auto& proxy : proxies_)
    if (cluster_.runs(proxy) && !down_.contains({client, proxy}))
      usable.push_back(cluster_.address(proxy));
  return usable.empty() ? proxy_address : usable[turn_++ % usable.size()];
}

void simulated_balancer::check_health() {
  for (const auto& proxy : proxies_)
    if (!cluster_.runs(proxy) || cluster_.is_frozen(proxy))
      take_result(proxy, false);
    else
      cluster_.system.request_then<name_server_status>(
        cluster_.name_server(proxy), get_name_server_status{},
        [this, &proxy](const caf::expected<name_server_status>& status) {
          take_result(proxy, status && status->obstacle.empty());
        });
  cluster_.system.later(check_interval, [this] { check_health(); });
}

void simulated_balancer::take_result(const std::string& proxy, bool is_ready) {
  for (const auto& client : clients_) {
    const auto from = cluster_.process(client), to = cluster_.process(proxy);
    if (is_ready && !cluster_.network.is_cut(from, to))
      down_.erase({client, proxy});
    else if (down_.emplace(client, proxy).second)
      cluster_.network.reset(from, to);
  }
}

} // namespace cafmq::simulation

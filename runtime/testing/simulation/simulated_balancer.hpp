#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <utility>

namespace cafmq::simulation {

class simulated_cluster;

/// The TCP load balancer in front of the name servers and their proxies. Those that run take turns.
///
/// It is no process of its own: a client's link to a name server stands for the balancer's.
class simulated_balancer {
public:
  static constexpr std::chrono::seconds check_interval{1};

  explicit simulated_balancer(simulated_cluster& cluster) : cluster_(cluster) {}

  void add_proxy(const std::string& name) { proxies_.insert(name); }

  /// From now on it also carries the route queries of remoting clients, and checks the readiness of
  /// each name server. One that fails gets no new connections, and its open ones are closed.
  void start_health_checks();

  /// Where a client's connection to `address` ends. Without a usable proxy, that is an address
  /// which refuses connections.
  std::string route(const std::string& client, const std::string& address);

private:
  std::string next_proxy(const std::string& client);
  void check_health();
  void take_result(const std::string& proxy, bool is_ready);

  simulated_cluster& cluster_;
  std::set<std::string> proxies_;
  std::set<std::string> clients_;
  std::set<std::pair<std::string, std::string>> down_; ///< client and proxy, at the last check
  std::size_t turn_ = 0;
  bool checks_health_ = false;
};

} // namespace cafmq::simulation

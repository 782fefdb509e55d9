#include "runtime/admin/forget_requests.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <optional>

#include "actors/rules/site_rules.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/name_server.hpp"
#include "runtime/admin/node_endpoint.hpp"
#include "runtime/admin/replication_questions.hpp"

namespace cafmq::administration {

namespace forgetting {

namespace {

void add_once(const missing_broker& replica, absent_replicas& to) {
  if (std::ranges::count(to.replicas, replica.address, &missing_broker::address) == 0)
    to.replicas.push_back(replica);
}

std::vector<missing_broker> absent_at(const cluster_questions& cluster,
                                      const name_server_link& link, const cluster_info& known) {
  auto away = known.stopped_slaves;
  away.insert(away.end(), known.missing.begin(), known.missing.end());
  if (const auto site = cluster.ask<site_listing>(link, get_site{})) {
    for (const auto& one : site->replicas)
      if (!is_running(one))
        away.push_back({{}, one.broker, one.member, one.address, one.silent_ms});
    for (const auto& uncopied : site->uncopied)
      away.push_back({{}, uncopied, 0, {}, site_silence_ms});
  }
  return away;
}

/// Calls `use` with each name server, and the chosen replicas that it knows as absent.
template <class Use>
absent_replicas at_name_servers(const cluster_questions& cluster, const broker_name& name,
                                const std::string& address, Use use) {
  const auto is_chosen_replica = [&](const missing_broker& one) {
    return one.broker == name && (address.empty() || one.address == address);
  };
  absent_replicas found;
  for (const auto& server : cluster.config().namesrv_addr) {
    const auto link = cluster.ask<name_server_link>(
      cluster.connector(), connect_name_server{node_endpoint(cluster, server)});
    const auto known = link ? cluster.ask<cluster_info>(link->handle, get_cluster_info{})
                            : caf::expected<cluster_info>{link.error()};
    if (!known) {
      found.silent_name_servers.push_back(server);
      continue;
    }
    found.has_undrained |= std::ranges::any_of(known->missing, is_chosen_replica);
    auto away = absent_at(cluster, *link, *known);
    std::erase_if(away, [&](const missing_broker& one) { return !is_chosen_replica(one); });
    for (const auto& one : away)
      add_once(one, found);
    use(*link, away);
  }
  return found;
}

void require_some(const absent_replicas& found, const broker_name& name,
                  const std::string& address) {
  if (!found.replicas.empty()) return;
  refuse(errc::broker_not_exist,
         (address.empty() ? "no missing broker is named " + name.value
                          : "broker " + name.value + " has no missing replica at " + address)
           + "; cafmq cluster show lists the brokers");
}

} // namespace

} // namespace forgetting

absent_replicas find_absent_replicas(const cluster_questions& cluster, const broker_name& name,
                                     const std::string& address) {
  const auto recorded = forgettable_at_controllers(cluster, name, address);
  auto found = forgetting::at_name_servers(cluster, name, address, [](const auto&, const auto&) {});
  for (const auto& one : recorded)
    forgetting::add_once({{}, name, one.id, one.address}, found);
  forgetting::require_some(found, name, address);
  return found;
}

absent_replicas forget_replicas(const cluster_questions& cluster, const broker_name& name,
                                const std::string& address) {
  // First, so that a command that the controllers refuse changes nothing, and can be repeated.
  const auto recorded = forget_at_controllers(cluster, name, address);
  const auto unregister = [&](const name_server_link& link,
                              const std::vector<missing_broker>& away) {
    for (const auto& one : away)
      caf::anon_send(link.handle,
                     unregister_broker{one.cluster, one.broker, one.broker_id, one.address});
    // Its response shows that it has handled the messages before.
    const auto after = cluster.ask<cluster_info>(link.handle, get_cluster_info{});
    if (!after && code_of(after.error()) != errc::request_timeout) refuse(after.error());
  };
  auto found = forgetting::at_name_servers(cluster, name, address, unregister);
  for (const auto& one : recorded)
    forgetting::add_once({{}, name, one.id, one.address}, found);
  forgetting::require_some(found, name, address);
  return found;
}

} // namespace cafmq::administration

#include "runtime/admin/reports/client_address_check.hpp"

#include <future>

#include "config/tls_settings.hpp"
#include "messages/client_addresses.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

/// By address for nodes, from all name servers that respond.
std::map<std::string, mapped_replica> mapped_replicas_of(const cluster_questions& cluster,
                                                         const cluster_report& report) {
  const visit here;
  std::map<std::string, mapped_replica> all;
  for (const auto& one : report.name_servers) {
    if (!one.cluster) continue;
    const auto server =
      cluster.ask<name_server_link>(cluster.core().connector(), connect_name_server{one.address});
    if (!server) continue;
    if (auto known = cluster.ask<client_addresses>(*server, get_client_addresses{}))
      all.merge(known->replicas);
  }
  return all;
}

/// Empty: the replica responds there.
std::string client_address_fault(const cluster_questions& cluster, const mapped_replica& replica) {
  const visit here;
  const auto reached =
    cluster.ask<broker_link>(cluster.core().connector(), connect_broker{replica.client_address});
  if (!reached) return sentence(reached.error());
  return to_string(reached->handle.node()) == replica.process ? "" : "another broker listens there";
}

} // namespace

std::vector<symptom> check_client_addresses(const client& link, const cluster_report& report) {
  const cluster_questions cluster{link.core()};
  if (protocol_of(cluster.core().config()) != client_protocol::native) return {};
  const auto mapped = mapped_replicas_of(cluster, report);
  std::vector<std::pair<broker_info, std::future<std::string>>> dials;
  for (const auto& [broker, status] : report.brokers)
    if (status && mapped.contains(broker.address))
      dials.emplace_back(broker, std::async(std::launch::async, client_address_fault, cluster,
                                            mapped.at(broker.address)));
  std::vector<symptom> found;
  for (auto& [broker, fault] : dials)
    if (const auto why = fault.get(); !why.empty())
      found.push_back(
        {symptom::weight::trouble,
         "broker " + broker.name.value + " at " + broker.address
           + " does not respond at its address for clients, "
           + mapped.at(broker.address).client_address + ": " + why,
         "If clients cannot reach it either, run: cafmq config set advertisedHost=HOST:PORT --at "
           + broker.address,
         {},
         health_state::unresponsive});
  return found;
}

} // namespace cafmq

#include "runtime/admin/health_questions.hpp"

#include <caf/send.hpp>
#include <future>

#include "runtime/system/actor_system.hpp"

namespace cafmq::administration {

namespace {

name_server_report ask_name_server_at(const cluster_questions& cluster,
                                      const std::string& address) {
  const visit here;
  auto& core = cluster.core();
  const auto link = cluster.ask<name_server_link>(core.connector(), connect_name_server{address});
  if (!link) return {address, failure_of(link.error())};
  auto known = cluster.ask<cluster_info>(link->handle, get_cluster_info{});
  // Over the remoting protocol, the handle is an actor of this client with a connection of its own.
  if (link->handle.node() == core.system().node())
    caf::anon_send_exit(link->handle, caf::exit_reason::user_shutdown);
  if (!known) return {address, failure_of(known.error())};
  name_server_report result{address, std::move(*known)};
  if (link->capabilities.has(capability::reachability))
    if (auto status = cluster.ask<name_server_status>(
          caf::actor_cast<reachability_handle>(link->handle), get_name_server_status{}))
      result.status = std::move(*status);
  if (link->capabilities.has(capability::site_reports))
    if (auto site = cluster.ask<site_listing>(caf::actor_cast<site_registry_handle>(link->handle),
                                              get_site{}))
      result.site = std::move(*site);
  return result;
}

} // namespace

std::vector<name_server_report> name_servers(const cluster_questions& cluster) {
  std::vector<std::future<name_server_report>> asked;
  for (const auto& address : cluster.core().config().namesrv_addr)
    asked.push_back(std::async(std::launch::async, ask_name_server_at, cluster, address));
  std::vector<name_server_report> result;
  result.reserve(asked.size());
  for (auto& one : asked)
    result.push_back(one.get());
  return result;
}

std::vector<store_finding> findings_at(const cluster_questions& cluster,
                                       const broker_info& broker) {
  const auto link =
    cluster.ask<broker_link>(cluster.core().routes(), connect_broker{broker.address});
  if (!link) refuse(broker, link.error());
  // Over the remoting protocol, the broker itself says whether it knows the request.
  if (link->handle.node() != cluster.core().system().node()
      && !link->capabilities.has(capability::replica_probes))
    refuse(errc::not_supported, "broker " + broker.name.value + " reports no typed findings");
  auto found = cluster.ask<store_findings>(caf::actor_cast<replica_probe_handle>(link->handle),
                                           get_store_findings{});
  if (!found) refuse(broker, found.error());
  return std::move(found->findings);
}

} // namespace cafmq::administration

#include "runtime/admin/health_requests.hpp"

#include <caf/send.hpp>

#include "runtime/admin/node_endpoint.hpp"

namespace cafmq::administration {

namespace {

name_server_report report_of_name_server(const cluster_questions& cluster,
                                         const std::string& address, const name_server_link& link) {
  auto known = cluster.ask<cluster_info>(link, get_cluster_info{});
  if (!known) return {address, failure_of(known.error())};
  name_server_report result{address, std::move(*known)};
  if (auto status = cluster.ask<name_server_status>(link, get_name_server_status{}))
    result.status = std::move(*status);
  if (auto site = cluster.ask<site_listing>(link, get_site{})) result.site = std::move(*site);
  return result;
}

name_server_report ask_name_server_at(const cluster_questions& cluster,
                                      const std::string& address) {
  const auto link = cluster.ask<name_server_link>(
    cluster.connector(), connect_name_server{node_endpoint(cluster, address)});
  if (!link) return {address, failure_of(link.error())};
  auto result = report_of_name_server(cluster, address, *link);
  // Over the remoting protocol, the handle is an actor of this client with a connection of its own.
  if (!link->is_native || cluster.config().protocol != client_protocol::native)
    caf::anon_send_exit(link->handle, caf::exit_reason::user_shutdown);
  return result;
}

} // namespace

std::vector<name_server_report> name_servers(const cluster_questions& cluster) {
  return cluster.in_parallel(cluster.config().namesrv_addr, [&](const std::string& address) {
    return ask_name_server_at(cluster, address);
  });
}

std::vector<store_finding> findings_at(const cluster_questions& cluster,
                                       const broker_info& broker) {
  return cluster.ask_broker<store_findings>(broker, get_store_findings{}).findings;
}

} // namespace cafmq::administration

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <set>
#include <tuple>

#include "actors/name_server/name_server_state_actor.hpp"

namespace cafmq::name_server {

namespace {

/// A broker name registers only once a move has given it a master in this site. Until then it is
/// missing, or the others would take themselves for the whole cluster.
void add_moving_names(cluster_info& info, const std::vector<missing_broker>& moving) {
  std::set<cluster_name> clusters;
  std::set<broker_name> listed;
  for (const auto& one : info.brokers) {
    clusters.insert(one.cluster);
    listed.insert(one.broker);
  }
  for (const auto& one : info.missing)
    listed.insert(one.broker);
  for (const auto& cluster : clusters)
    for (const auto& one : moving)
      if (!listed.contains(one.broker)) info.missing.emplace_back(one).cluster = cluster;
  std::ranges::stable_sort(
    info.missing, {}, [](const missing_broker& one) { return std::tie(one.cluster, one.broker); });
}

} // namespace

cluster_info list_cluster(pointer self) {
  const auto& routes = self->state.routes;
  const auto now = self->clock().now();
  cluster_info info{routes.brokers(), routes.missing(now), routes.stopped_slaves(now)};
  add_moving_names(info, self->state.sites.moving_replicas(now));
  info.awaits_missing = self->state.is_starting && !info.missing.empty();
  return info;
}

client_addresses list_client_addresses(pointer self, const get_client_addresses& request) {
  const auto& state = self->state;
  client_addresses result;
  if (request.with_cluster) result.cluster = list_cluster(self);
  if (state.advertised.empty()) return result;
  for (const auto& [member, registrant] : state.registrants)
    if (const auto found = state.advertised.find(registrant);
        found != state.advertised.end() && found->second.client_address != member.address)
      result.replicas[member.address] = found->second;
  return result;
}

} // namespace cafmq::name_server

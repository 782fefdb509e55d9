#include "actors/name_server/responsible_brokers_actor.hpp"

#include <caf/actor_cast.hpp>
#include <set>

namespace cafmq::name_server {

responsible_brokers find_responsible(const route_table& routes,
                                     const std::map<broker_key, caf::actor_addr>& registrants,
                                     const broker_name& name, route_table::time_point now) {
  auto live = routes.brokers();
  cluster_name cluster;
  for (const auto& one : live)
    if (one.broker == name) cluster = one.cluster;
  std::erase_if(live, [&](const auto& one) { return routes.is_apache(one.broker); });
  for (const auto& one : routes.missing(now))
    if (one.broker == name) cluster = one.cluster;
  std::set<broker_name> names;
  for (const auto& one : live)
    if (one.broker == name) names.insert(name);
  if (names.empty())
    for (const auto& one : live)
      if (cluster.value.empty() || one.cluster == cluster) names.insert(one.broker);
  responsible_brokers result;
  for (const auto& [member, registrant] : registrants)
    if (const auto handle = caf::actor_cast<broker_handle>(registrant);
        handle && names.contains(member.broker))
      result.brokers.push_back(handle);
  return result;
}

responsible_brokers find_registered(const route_table& routes,
                                    const std::map<broker_key, caf::actor_addr>& registrants,
                                    const std::string& address) {
  for (const auto& [member, registrant] : registrants)
    if (const auto handle = caf::actor_cast<broker_handle>(registrant);
        handle && member.address == address && !routes.is_apache(member.broker))
      return {{handle}};
  return {};
}

} // namespace cafmq::name_server

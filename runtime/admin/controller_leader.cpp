#include "runtime/admin/controller_leader.hpp"

#include <chrono>
#include <utility>

namespace cafmq::administration {

namespace {

leader_search ask_for_leader(const cluster_questions& cluster,
                             const std::vector<std::string>& addresses) {
  leader_search found;
  for (const auto& address : addresses) {
    const auto link =
      cluster.ask<controller_link>(cluster.connector(), connect_controller{address});
    if (!link) continue;
    auto status = cluster.ask<controller_status>(link->handle, get_controller_status{});
    if (!status) continue;
    if (status->leader == status->id)
      return {leading_controller{link->handle, std::move(*status), address}, {}};
    found.followers.push_back(std::move(*status));
  }
  return found;
}

} // namespace

leader_search find_leader(const cluster_questions& cluster,
                          const std::vector<std::string>& addresses) {
  const auto deadline = cluster.now() + std::chrono::seconds{5};
  for (;; cluster.sleep_for(std::chrono::milliseconds{50})) {
    auto found = ask_for_leader(cluster, addresses);
    if (found.leader || 2 * found.followers.size() <= addresses.size() || cluster.now() >= deadline)
      return found;
  }
}

leading_controller leader_of(const cluster_questions& cluster,
                             const std::vector<std::string>& addresses) {
  auto found = find_leader(cluster, addresses);
  if (!found.leader) refuse_without_leader(addresses);
  return std::move(*found.leader);
}

void refuse_without_leader(const std::vector<std::string>& addresses) {
  refuse(errc::request_timeout,
         "the controllers have no leader, so they cannot make this change; a majority of the "
           + std::to_string(addresses.size())
           + " controllers must run. cafmq cluster show lists those that are down");
}

} // namespace cafmq::administration

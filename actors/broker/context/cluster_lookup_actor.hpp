#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "actors/support/request_actor.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// Each dial opens a connection, so an actor that polls keeps its links until a request fails.
struct link_cache {
  std::map<std::string, name_server_link> name_servers;
  std::map<std::string, broker_link> brokers;

  /// For each down message. A request to a server that has exited would wait for its timeout.
  void forget(const caf::actor_addr& who) {
    const auto is_down = [&](const auto& one) { return one.second.handle.address() == who; };
    std::erase_if(name_servers, is_down);
    std::erase_if(brokers, is_down);
  }
};

/// `links` must live as long as the actor.
template <class Self, class Connect, class Link, class Then, class Fail>
void with_link(Self self, const connector_handle& connector, std::map<std::string, Link>& links,
               const Connect& to, Then then, Fail fail) {
  constexpr std::chrono::seconds dial_limit{10};
  if (const auto known = links.find(to.address); known != links.end())
    return then(Link{known->second});
  make_request(self, connector, dial_limit, to)
    .then(
      [=, &links, then = std::move(then)](const Link& link) {
        links[to.address] = link;
        self->monitor(link.handle);
        then(link);
      },
      std::move(fail));
}

struct cluster_lookup {
  connector_handle connector;
  link_cache* links;
  std::vector<std::string> name_servers;
  std::chrono::milliseconds limit;
  std::function<void(const cluster_info&)> then; ///< without brokers if no name server responds
  cluster_info fullest{};
};

/// Asks each name server and takes the fullest response, because one that has just started knows
/// only some brokers.
template <class Self>
void look_up_cluster(Self self, cluster_lookup lookup) {
  if (lookup.name_servers.empty()) return lookup.then(lookup.fullest);
  const auto address = lookup.name_servers.back();
  lookup.name_servers.pop_back();
  const auto skip = [=](const caf::error&) {
    lookup.links->name_servers.erase(address);
    look_up_cluster(self, lookup);
  };
  const auto take = [=](const cluster_info& info) {
    const auto size_of = [](const cluster_info& one) {
      return std::pair{one.brokers.size(), one.missing.size() + one.stopped_slaves.size()};
    };
    auto next = lookup;
    if (size_of(info) >= size_of(next.fullest)) next.fullest = info;
    look_up_cluster(self, std::move(next));
  };
  with_link(
    self, lookup.connector, lookup.links->name_servers, connect_name_server{address},
    [=](const name_server_link& server) {
      make_request(self, server.handle, lookup.limit, get_cluster_info{}).then(take, skip);
    },
    skip);
}

} // namespace cafmq

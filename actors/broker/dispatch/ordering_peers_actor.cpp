#include <algorithm>

#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

constexpr std::chrono::seconds peer_request_limit{2};

/// All topics share one connection to each broker.
void link_peer(pointer self, const std::string& address, const ordering_state::on_link& then) {
  auto& ordering = *self->state.ordering;
  if (const auto known = ordering.links.find(address); known != ordering.links.end())
    return then(known->second);
  ordering.dials[address].push_back(then);
  if (ordering.dials[address].size() > 1) return;
  const auto finish = [=](const caf::expected<broker_link>& link) {
    // A broker of an earlier release is dialed again, because it may have been upgraded.
    if (link && link->capabilities.has(capability::queue_layouts)) {
      self->state.ordering->links[address] = *link;
      self->monitor(link->handle);
    }
    const auto waiting = self->state.ordering->dials.extract(address);
    for (const auto& one : waiting.mapped())
      one(link);
  };
  make_request(self, self->state.parts.connector, peer_request_limit, connect_broker{address})
    .then([=](const broker_link& link) { finish(link); },
          [=](const caf::error& why) {
            const bool is_apache = code_of(why) == errc::not_supported;
            finish(is_apache ? why : make_error(errc::service_not_available, sentence(why)));
          });
}

/// The master, or for a group the replica that serves it.
template <class Reply, class Request>
void ask_peer(pointer self, const broker_name& broker, capability needed, const Request& request,
              const std::function<void(const caf::expected<Reply>&)>& then) {
  using peer_handle = typed_handle<Reply(Request)>;
  const auto ask = [=](const peer_handle& to, const std::string& address) {
    make_request(self, to, peer_request_limit, request)
      .then([=](const Reply& reply) { then(reply); },
            [=](const caf::error& why) {
              if (why.category() != error_category) self->state.ordering->links.erase(address);
              then(why);
            });
  };
  if (broker.value == self->state.config.broker_name)
    return ask(caf::actor_cast<peer_handle>(self), {});
  const auto& known = self->state.ordering->brokers;
  const auto route = std::ranges::find(known, broker, &broker_route::broker);
  if (route == known.end()) return then(make_error(errc::broker_not_exist, "it is not registered"));
  const auto replica = route->addresses.find(request.group.value.empty() ? 0 : route->acting);
  if (replica == route->addresses.end())
    return then(make_error(errc::is_slave, "it has no master"));
  const auto address = replica->second;
  link_peer(self, address, [=](const caf::expected<broker_link>& link) {
    if (!link) return then(link.error());
    if (!link->capabilities.has(needed)) return then(make_error(errc::not_supported));
    ask(caf::actor_cast<peer_handle>(link->handle), address);
  });
}

} // namespace

bool forget_peer(const state& broker, const caf::actor_addr& who) {
  return std::erase_if(broker.ordering->links,
                       [&](const auto& one) { return one.second.handle.address() == who; })
         > 0;
}

void look_up_peers(pointer self, const topic_name& topic,
                   const std::function<void(caf::expected<std::set<broker_name>>)>& then) {
  if (self->state.config.namesrv_addr.empty()) return then(std::set<broker_name>{});
  const auto server = linked_name_server(self->state, self->state.ordering->name_server_turn);
  if (!server) return then(make_error(errc::no_name_server));
  const auto fail = [=](const caf::error& why) { then(why); };
  const auto take = [=](const topic_route& route) {
    std::set<broker_name> names;
    for (const auto& one : route.brokers)
      names.insert(one.broker);
    make_request(self, server, peer_request_limit, get_cluster_info{})
      .then(
        [=](const cluster_info& cluster) {
          self->state.ordering->brokers = cluster.brokers;
          then(names);
        },
        fail);
  };
  make_request(self, server, peer_request_limit, get_topic_route{topic}).then(take, fail);
}

void ask_for_layouts(pointer self, const std::set<broker_name>& brokers, const get_layout& request,
                     const std::function<void(const layout_reports&)>& then) {
  const auto reports = std::make_shared<layout_reports>();
  const countdown open{brokers.size(), [=](const caf::error&) { then(*reports); }};
  for (const auto& broker : brokers)
    ask_peer<layout_report>(self, broker, capability::queue_layouts, request,
                            [=](const caf::expected<layout_report>& report) {
                              reports->emplace(broker, report);
                              open.finish();
                            });
}

void ask_for_demands(pointer self, const group_name& group,
                     const std::function<void(const std::vector<std::int64_t>&)>& then) {
  auto& ordering = *self->state.ordering;
  const auto ask = [=] {
    const auto& brokers = self->state.ordering->brokers;
    const auto demands = std::make_shared<std::vector<std::int64_t>>();
    const countdown open{brokers.size(), [=](const caf::error&) { then(*demands); }};
    for (const auto& one : brokers)
      if (one.broker.value == self->state.config.broker_name)
        open.finish();
      else
        ask_peer<group_demand>(self, one.broker, capability::group_flow, get_group_demand{group},
                               [=](const caf::expected<group_demand>& demand) {
                                 if (demand) demands->push_back(demand->per_second);
                                 open.finish();
                               });
  };
  const auto server = linked_name_server(self->state, ordering.name_server_turn);
  if (!server) return ask();
  make_request(self, server, peer_request_limit, get_cluster_info{})
    .then(
      [=](const cluster_info& cluster) {
        self->state.ordering->brokers = cluster.brokers;
        ask();
      },
      [=](const caf::error&) { ask(); });
}

} // namespace cafmq::front_door

#include "actors/client/remoting/remoting_connector_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <utility>

#include "actors/client/remoting/broker_endpoint.hpp"
#include "actors/client/remoting/remote_broker_actor.hpp"
#include "actors/client/remoting/remote_controller_actor.hpp"
#include "actors/client/remoting/remote_name_server_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/client_addresses.hpp"
#include "messages/remoting/direct_connection.hpp"

namespace cafmq::remote {

namespace {

struct remoting_connector_state {
  static inline const char* name = "remote_connector";

  remoting_connector_parts parts;
  std::map<topic_name, topic_route> routes;
  std::map<caf::actor_id, name_server_handle> name_servers;
  std::map<caf::actor_id, route_listener> brokers;
  std::map<caf::actor_id, std::string> addresses; ///< of `brokers`
  client_addresses mapped;
};

using connector_inbox = extended_handle<connector_handle, void(route_polled),
                                        void(client_addresses), relay_list(list_relays)>;
using connector_pointer = connector_inbox::stateful_pointer<remoting_connector_state>;

name_server_link add_name_server(connector_pointer self, const line_maker& line) {
  auto& state = self->state;
  const auto proxy =
    spawn_remote_name_server(self->system(), line, state.parts.who, self, state.parts.routes);
  state.name_servers.emplace(proxy.id(), proxy);
  return {proxy, false};
}

void tell_name_servers(connector_pointer self, const broker_connection_changed& notification) {
  for (const auto& [id, proxy] : self->state.name_servers)
    self->send(caf::actor_cast<connection_listener>(proxy), notification);
}

broker_link add_broker(connector_pointer self, const std::string& address, const line_maker& line) {
  auto& state = self->state;
  const auto proxy = spawn_remote_broker(
    self->system(), {state.parts.client, address, line, state.parts.who, state.parts.home});
  const auto listener = caf::actor_cast<route_listener>(proxy);
  for (const auto& [topic, route] : state.routes)
    self->send(listener, route_polled{route});
  state.brokers.emplace(proxy.id(), listener);
  state.addresses.emplace(proxy.id(), address);
  tell_name_servers(self, {address, true});
  return {proxy, false};
}

line_maker direct_line(line_maker make) {
  return [make = std::move(make)](const line_end& owner) {
    const auto first = remoting::direct_connection_frame;
    auto line = make(owner);
    caf::anon_send(line, frames_to_send{{first.begin(), first.end()}});
    return line;
  };
}

template <class Link, class AddProxy>
caf::result<Link> connect_proxy(connector_pointer self, const broker_endpoint& to,
                                const AddProxy& add) {
  auto promise = self->make_response_promise<Link>();
  make_request(self, self->state.parts.dialer(), caf::infinite, dial_line{to.address})
    .then(
      [=](const line_dialed& dialed) mutable {
        const Link link = add(to.is_direct ? direct_line(dialed.line) : dialed.line);
        self->monitor(link.handle);
        promise.deliver(link);
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

void share_route(connector_pointer self, const route_polled& polled) {
  auto& known = self->state.routes[polled.route.topic];
  if (known.queues == polled.route.queues && known.brokers == polled.route.brokers) return;
  known = polled.route;
  for (const auto& [id, broker] : self->state.brokers)
    self->send(broker, polled);
}

void stop_proxies(connector_pointer self, const caf::error& reason) {
  for (const auto& [id, proxy] : self->state.name_servers)
    self->send_exit(proxy, reason);
  for (const auto& [id, proxy] : self->state.brokers)
    self->send_exit(proxy, reason);
  self->state = {}; // a remaining handle can block the shutdown of the actor system
  self->quit(reason);
}

connector_inbox::behavior_type remoting_connector(connector_pointer self,
                                                  remoting_connector_parts parts) {
  make_safe(self);
  self->state.parts = std::move(parts);
  self->set_down_handler([=](const caf::down_msg& down) {
    self->state.name_servers.erase(down.source.id());
    self->state.brokers.erase(down.source.id());
    if (const auto broker = self->state.addresses.extract(down.source.id()); !broker.empty())
      tell_name_servers(self, {broker.mapped(), false});
  });
  self->set_exit_handler([=](const caf::exit_msg& exit) { stop_proxies(self, exit.reason); });
  return {
    [=](const connect_name_server& to) {
      return connect_proxy<name_server_link>(
        self, parse_endpoint(to.address),
        [=](const line_maker& line) { return add_name_server(self, line); });
    },
    [=](const connect_broker& to) {
      const auto& mapped = self->state.mapped;
      const auto wanted = parse_endpoint(to.address);
      const auto address = wanted.is_direct ? direct_endpoint(mapped.address_for(wanted.address))
                                            : mapped.address_for(to.address);
      return connect_proxy<broker_link>(self, parse_endpoint(address), [=](const line_maker& line) {
        return add_broker(self, address, line);
      });
    },
    [=](const connect_controller& to) {
      return controller_link{spawn_remote_controller(self->system(), to.address, self)};
    },
    [=](list_relays) {
      relay_list result;
      for (const auto& [id, broker] : self->state.brokers)
        result.brokers.push_back(caf::actor_cast<relay_handle>(broker));
      return result;
    },
    [=](client_addresses& now) { self->state.mapped = std::move(now); },
    [=](const route_polled& polled) { share_route(self, polled); },
  };
}

} // namespace

connector_handle spawn_remoting_connector(caf::actor_system& system,
                                          remoting_connector_parts parts) {
  return system.spawn(remoting_connector, std::move(parts));
}

} // namespace cafmq::remote

#include "actors/gateway/remoting/tunnel_host_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <utility>

#include "actors/gateway/broker_terms.hpp"
#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/proxy_session_actor.hpp"
#include "actors/rules/client_cut_off.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/users.hpp"
#include "messages/remoting/tunnel_host.hpp"

namespace cafmq::gateway {

/// The host to a new tunnel, before its first input.
struct client_session_made {
  client_session session;
  client_place place;
};

struct tunnel_evicted {};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::client_session_made)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::tunnel_evicted)

namespace cafmq::gateway::tunnels {

namespace {

constexpr std::size_t tunnels_max = 100'000;
constexpr std::chrono::seconds quiet_time{3};

// -- one tunnel -----------------------------------------------------------------------------------

struct tunnel_state {
  static inline const char* name = "tunnel";

  client_place place; // a handle as first member would make CAF initialize it with the actor
  tunnel_peer_handle peer;
  client_session session;
  /// Its proxy stops. It outlasts the proxy, so that the session stays in its groups.
  bool awaits_client = false;
};

using tunnel_inbox = extended_handle<tunnel_handle, void(client_output), void(client_session_made),
                                     void(tunnel_evicted)>;
using tunnel_pointer = tunnel_inbox::stateful_pointer<tunnel_state>;

void evict(tunnel_pointer self) {
  const auto& place = self->state.place;
  if (audit::may_warn(self->clock().now(), "tunnel from " + place.host, "evicted"))
    log::warn("client-disconnected", "the proxied client at ", place.host, ":", place.port,
              " is disconnected, because all clients together hold more than "
              "node.clientMemoryBytes, and it is among the largest");
  self->quit();
}

/// It is the connection of its session.
tunnel_inbox::behavior_type tunnel_actor(tunnel_pointer self, const tunnel_peer_handle& peer) {
  make_safe(self);
  self->state.peer = peer;
  self->set_down_handler([=](const caf::down_msg& down) {
    if (auto& tunnel = self->state; tunnel.awaits_client && down.source == tunnel.peer.address()) {
      tunnel.peer = nullptr;
      return self->delayed_send(self, route_poll_time,
                                client_output{.frames = {}, .is_last = true});
    }
    const bool is_proxy_lost = down.reason == caf::exit_reason::remote_link_unreachable;
    self->quit(is_proxy_lost ? client_cut_off() : cut_off_or_normal(down.reason));
  });
  self->monitor(peer);
  return {
    [](const open_tunnel&) { return tunnel_opened{}; },
    [=](tunnel_input& input) {
      if (input.frames.empty() && !input.is_stopping) return;
      self->state.awaits_client |= input.is_stopping;
      auto origin = std::make_shared<const tunnel_origin>(
        tunnel_origin{self->ctrl(), self->state.place, input.is_repeated, std::move(input.client)});
      self->send(self->state.session,
                 client_input{std::move(input.frames), std::move(origin), input.is_stopping});
    },
    [=](close_tunnel) { self->quit(); },
    [=](tunnel_evicted) { evict(self); },
    [=](client_output& output) {
      auto& tunnel = self->state;
      if (output.is_last) tunnel.awaits_client = false;
      if (!tunnel.peer && !tunnel.awaits_client) return self->quit(client_cut_off());
      if (tunnel.peer && (!output.frames.empty() || !output.memberships.empty()))
        self->send(tunnel.peer, tunnel_output{{std::move(output.frames), std::move(output.charge)},
                                              std::move(output.memberships)});
    },
    [=](const client_session_made& made) {
      self->state.session = made.session;
      self->state.place = made.place;
      self->monitor(made.session);
    },
  };
}

// -- the host -------------------------------------------------------------------------------------

struct host_state {
  static inline const char* name = "tunnel_host";

  tunnel_host_parts parts;
  role_changed now;
  forwarding_state::time_point handed_over = forwarding_state::time_point::min();
  std::map<caf::actor_id, tunnel_handle> tunnels;
  std::size_t tunnels_placed = 0;
  std::map<caf::actor_id, route_listener_handle> forwarders;

  /// All forwarders share one link to the master.
  std::string dialed;
  broker_handle master; ///< at `dialed`; null: not connected
  std::vector<caf::typed_response_promise<responsible_brokers>> dialing;
};

using host_inbox =
  extended_handle<tunnel_host_handle, cluster_info(get_cluster_info), void(subscribe_routes),
                  responsible_brokers(find_registered_broker)>;
using host_pointer = host_inbox::stateful_pointer<host_state>;

/// A session that is opened earlier could not join its groups.
bool serves_groups(broker_duty role) {
  return role == broker_duty::leading || role == broker_duty::pausing
         || role == broker_duty::acting;
}

client_place place_in(const open_tunnel& request) {
  return {request.address, request.port, request.is_trusted, request.host,
          request.is_certified   ? client_transport::certified
          : request.is_encrypted ? client_transport::encrypted
                                 : client_transport::clear_text};
}

caf::execution_unit* next_tunnel_home(host_state& host) {
  const auto& homes = host.parts.tunnel_homes;
  return homes.empty() ? host.parts.home : homes[host.tunnels_placed++ % homes.size()];
}

caf::result<tunnel_opened> accept_tunnel(host_pointer self, const open_tunnel& request) {
  auto& host = self->state;
  const auto& name = host.parts.name.value;
  const auto peer = caf::actor_cast<tunnel_peer_handle>(self->current_sender());
  if (!peer) return make_error(errc::invalid_parameter, "a tunnel needs a sender");
  if (!serves_groups(host.now.role))
    return make_error(errc::is_slave, "broker " + name + " is not the master now");
  if (host.tunnels.size() >= tunnels_max)
    return make_error(errc::system_busy, "broker " + name + " serves " + std::to_string(tunnels_max)
                                           + " proxied clients");
  auto place = place_in(request);
  if (auto terms = terms_of(name, host.parts.client_settings, place.transport); terms.refusal)
    return std::move(terms.refusal);
  const auto made = spawn_in(next_tunnel_home(host), self->system(), tunnel_actor, peer);
  place.memory = std::make_shared<memory_account>(host.parts.memory, [address = made.address()] {
    if (const auto evicted = caf::actor_cast<tunnel_inbox>(address))
      caf::anon_send(evicted, tunnel_evicted{});
  });
  self->send(made, client_session_made{host.parts.sessions(made, place), place});
  const tunnel_handle tunnel = made;
  self->monitor(tunnel);
  host.tunnels.emplace(tunnel.id(), tunnel);
  return self->delegate(tunnel, request);
}

/// Their other ends repeat the open requests at the next master.
void close_tunnels(host_pointer self) {
  for (const auto& [id, tunnel] : std::exchange(self->state.tunnels, {}))
    self->send(tunnel, close_tunnel{});
}

void notify_consumer_sessions(host_pointer self) {
  std::vector<caf::actor_addr> sessions; // one that ends locks the registry
  for (const auto& [client, one] : self->state.parts.clients->all())
    if (!one.styles.empty()) sessions.push_back(one.session);
  for (const auto& address : sessions)
    if (const auto session = caf::actor_cast<broker_session_inbox>(address))
      self->send(session, became_master{});
}

void take_role(host_pointer self, const role_changed& notification) {
  auto& host = self->state;
  const bool has_served = serves_groups(std::exchange(host.now, notification).role);
  if (!serves_groups(notification.role)) {
    close_tunnels(self);
    if (has_served) host.handed_over = self->clock().now();
  }
  if (const auto& shared = host.parts.forwarding) {
    shared->is_following = notification.role == broker_duty::following;
    shared->is_handing_over = notification.role == broker_duty::pausing;
  }
  if (!has_served && notification.role == broker_duty::leading) notify_consumer_sessions(self);
  for (const auto& [id, forwarder] : host.forwarders)
    self->send(forwarder, topic_route_changed{});
}

/// An idle client shows its old route only with its next request.
bool has_clients_with_old_routes(host_pointer self) {
  const auto& host = self->state;
  const auto& shared = host.parts.forwarding;
  if (!shared || !shared->has_controllers || !shared->is_following) return false;
  const auto now = self->clock().now();
  return shared->last_forwarded.load() > now - quiet_time
         || (host.handed_over > now - route_poll_time
             && shared->last_request.load() > host.handed_over - route_poll_time);
}

void take_announcement(host_pointer self, const announce_client& announced) {
  constexpr std::size_t id_bytes_max = 255;
  if (announced.client.value.empty() || announced.client.value.size() > id_bytes_max) return;
  self->state.parts.clients->announce(
    announced.client, stated_software(announced.software.language, announced.software.version));
}

client_software_list list_software(host_pointer self, const get_client_software& request) {
  client_software_list found;
  for (const auto& client : request.clients)
    if (auto software = self->state.parts.clients->software_of(client);
        software != client_software{})
      found.known.emplace(client, std::move(software));
  return found;
}

/// A switchover may fail, so this broker can be the master again.
cluster_info directory_of(const host_state& host) {
  broker_route route{{}, host.parts.name, {}};
  if (host.now.role == broker_duty::leading) route.addresses[0] = host.parts.address;
  if (host.now.role == broker_duty::following && !host.now.master.empty())
    route.addresses[0] = host.now.master;
  return {{std::move(route)}};
}

/// Without controllers, a slave learns the address of its master without a change of its role.
caf::result<cluster_info> find_directory(host_pointer self) {
  const auto& host = self->state;
  if (!host.parts.forwarding || host.parts.forwarding->has_controllers) return directory_of(host);
  auto promise = self->make_response_promise<cluster_info>();
  make_request(self, host.parts.broker, caf::infinite, get_broker_status{.asks_log = false})
    .then(
      [=](const broker_status& own) mutable {
        self->state.now.master = own.replication.master;
        promise.deliver(directory_of(self->state));
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void dial(host_pointer self, const std::string& address) {
  const auto finish = [=](const broker_handle& found) {
    auto& host = self->state;
    if (host.dialed != address || host.master) return;
    host.master = found;
    responsible_brokers result;
    if (found) {
      self->monitor(found);
      result.brokers.push_back(found);
    }
    for (auto& promise : std::exchange(host.dialing, {}))
      promise.deliver(result);
  };
  make_request(self, self->state.parts.connector, caf::infinite, connect_broker{address})
    .then([=](const broker_link& link) { finish(link.handle); },
          [=](const caf::error&) { finish(broker_handle{}); });
}

caf::result<responsible_brokers> find_master(host_pointer self, const std::string& address) {
  auto& host = self->state;
  if (address == host.parts.address) return responsible_brokers{{host.parts.broker}};
  if (address != host.dialed) {
    if (host.master) self->demonitor(host.master.address());
    host.master = nullptr;
    host.dialed = address;
    for (auto& promise : std::exchange(host.dialing, {}))
      promise.deliver(responsible_brokers{});
  }
  if (host.master) return responsible_brokers{{host.master}};
  if (host.dialing.empty()) dial(self, address);
  auto promise = self->make_response_promise<responsible_brokers>();
  host.dialing.push_back(promise);
  return promise;
}

void add_forwarder(host_pointer self) {
  const auto who = caf::actor_cast<route_listener_handle>(self->current_sender());
  if (who && self->state.forwarders.emplace(who.id(), who).second) self->monitor(who);
}

void take_down(host_pointer self, const caf::actor_addr& who) {
  auto& host = self->state;
  if (who == host.parts.broker.address()) {
    close_tunnels(self);
    return self->quit();
  }
  if (host.master && who == host.master.address()) {
    host.master = nullptr;
  } else if (who.node() == self->node()) {
    host.tunnels.erase(who.id());
    host.forwarders.erase(who.id());
  }
}

host_inbox::behavior_type tunnel_host(host_pointer self, tunnel_host_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg& down) { take_down(self, down.source); });
  self->monitor(parts.broker);
  self->send(parts.broker, accept_tunnels{});
  self->state.parts = std::move(parts);
  return {
    [=](const open_tunnel& request) { return accept_tunnel(self, request); },
    [=](get_forwarding_status) { return forwarding_status{has_clients_with_old_routes(self)}; },
    [=](const announce_client& announced) { take_announcement(self, announced); },
    [=](const get_client_software& request) { return list_software(self, request); },
    [=](const role_changed& notification) { take_role(self, notification); },
    [=](const get_cluster_info&) { return find_directory(self); },
    [=](const subscribe_routes&) { add_forwarder(self); },
    [=](const find_registered_broker& at) { return find_master(self, at.address); },
  };
}

} // namespace

} // namespace cafmq::gateway::tunnels

namespace cafmq::gateway {

void spawn_tunnel_host(caf::actor_system& system, tunnel_host_parts parts) {
  auto* home = parts.home;
  const auto forwarding = parts.forwarding;
  const auto host = spawn_in(home, system, tunnels::tunnel_host, std::move(parts));
  if (forwarding) forwarding->host = host.address();
}

} // namespace cafmq::gateway

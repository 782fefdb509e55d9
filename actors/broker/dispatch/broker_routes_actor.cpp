#include "actors/broker/dispatch/broker_routes_actor.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_permission.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/registration_table.hpp"
#include "actors/broker/dispatch/route_watches_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/broker_addresses.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/client_addresses.hpp"

namespace cafmq::front_door {

struct route_desk {
  /// A link to a name server. The generation tells answers over this link from late ones of the one
  /// before, since CAF's handles look the same after a reconnect.
  struct link {
    name_server_handle handle;
    std::uint64_t generation = 0;
    bool takes_changes = false;
    bool takes_zones = false;
    bool takes_client_address = false;
    std::string registered_address{};
    std::optional<data_version> told{}; ///< of the topics; nullopt: it needs all
    std::set<topic_name> changed{};     ///< since then
  };

  registration_table registrations;
  std::map<std::string, link> name_servers; ///< linked ones, by address
  std::uint64_t next_generation = 1;
  bool was_mapped = false; ///< the client address has differed from the node address

  /// When a name server first knew this broker.
  std::optional<caf::actor_clock::time_point> registered_at;
  std::int64_t registered_as = 0;             ///< the broker id of the last registration
  std::int64_t refused_as = 0;                ///< and of the last one that was refused
  bool had_messages = false;                  ///< at the last registration
  std::map<std::string, std::string> masters; ///< of this name, as each linked name server says
};

namespace {

void carry_out(pointer self, const registration_table::effects& effects);

/// Is this still the link that `generation` was given to?
bool is_current(const route_desk& desk, const std::string& address, std::uint64_t generation) {
  auto found = desk.name_servers.find(address);
  return found != desk.name_servers.end() && found->second.generation == generation;
}

void forget_link(pointer self, const std::string& address) {
  auto& desk = *self->state.routes;
  auto found = desk.name_servers.find(address);
  if (found == desk.name_servers.end()) return;
  self->demonitor(found->second.handle.address());
  desk.name_servers.erase(found);
  desk.masters.erase(address);
  drop_route_source(self->state, address);
}

bool is_joining(const state& broker) { return duty_of(broker) == broker_duty::joining; }

void offer_routes(pointer self, const std::string& address) {
  const auto& links = self->state.routes->name_servers;
  if (const auto link = links.find(address); link != links.end())
    follow_routes(self, address, link->second.handle);
}

void lose(pointer self, const std::string& address, const std::string& why) {
  log::warn("name-server-lost", "name server ", log::as{"address", address},
            " is disconnected: ", why, "; reconnecting");
  forget_link(self, address);
  auto& desk = *self->state.routes;
  desk.registrations.lost(address, self->clock().now());
  auto links = desk.registrations.links();
  if (!has_route_source(self->state) && !links.empty()) offer_routes(self, links.front());
}

void be_refused(pointer self, const std::string& address, const std::string& why) {
  log::error("registration-refused", "name server ", log::as{"address", address},
             " refuses this broker: ", why);
  carry_out(self, self->state.routes->registrations.refused(address, why, self->clock().now()));
}

void do_one(pointer self, const dial_name_server& what) {
  auto address = what.address;
  make_request(self, self->state.parts.connector, caf::infinite, connect_name_server{address})
    .then(
      [=](const name_server_link& link) {
        if (is_joining(self->state)) return; // it will ask again
        auto& desk = *self->state.routes;
        log::info("name-server-linked", "connected to name server ", log::as{"address", address});
        desk.name_servers[address] = {link.handle, desk.next_generation++,
                                      link.capabilities.has(capability::replica_registration),
                                      link.capabilities.has(capability::zones),
                                      link.capabilities.has(capability::address_mapping)};
        self->monitor(link.handle);
        carry_out(self, desk.registrations.linked(address, self->clock().now()));
      },
      [=](const caf::error& failure) {
        log::debug("name-server-unreachable", "name server ", log::as{"address", address},
                   " cannot be reached: ", sentence(failure));
        self->state.routes->registrations.lost(address, self->clock().now());
      });
}

bool has_messages(const state& broker) {
  return broker.parts.has_messages && broker.parts.has_messages();
}

/// With the topics that have changed since this name server was told.
register_replica registration(const state& broker, const route_desk::link& to) {
  const auto& topics = topics_of(broker);
  const auto allowed = routed_permission(broker);
  auto version = topics.version(); // a name server reads the topics only if it differs
  version.timestamp += permission::read_write - allowed;
  register_replica result{{{broker.config.broker_cluster_name},
                           {broker.config.broker_name},
                           registered_id(broker),
                           to.registered_address,
                           version,
                           {},
                           broker.parts.identity.id,
                           epoch_of(broker),
                           is_master(broker) && topics.adopts_topics(),
                           duty_of(broker) == broker_duty::acting},
                          broker.log_id,
                          has_messages(broker),
                          is_forced_master(broker),
                          to.told.has_value(),
                          to.told.value_or(data_version{})};
  result.capabilities = capabilities_of(request_receiver::broker).bits();
  for (const auto& name : to.changed)
    if (const auto* topic = topics.find(name))
      result.replica.topics.push_back(with_broker_permission(*topic, allowed));
    else
      result.removed.push_back(name);
  return result;
}

void forget_told(route_desk::link& link) {
  link.told.reset();
  link.changed.clear();
}

/// A name server that has just started knows the other brokers within a period, so a new one asks
/// for the topics of its cluster until that is over.
void take_cluster_topics(pointer self, const std::vector<topic_config>& topics) {
  auto& desk = *self->state.routes;
  const auto now = self->clock().now();
  if (!desk.registered_at) desk.registered_at = now;
  adopt_topics(self, topics,
               now - *desk.registered_at >= self->state.config.register_name_server_period);
}

void send_unregistration(pointer self, const route_desk::link& to) {
  const auto& broker = self->state;
  self->send(to.handle, unregister_broker{{broker.config.broker_cluster_name},
                                          {broker.config.broker_name},
                                          broker.routes->registered_as,
                                          to.registered_address});
}

/// Apache's name servers and those of earlier releases keep one address, which must serve clients.
void prepare_addresses(pointer self, route_desk::link& to) {
  const auto& for_nodes = self->state.parts.address;
  const auto for_clients = client_address_of(self->state.config, for_nodes);
  self->state.routes->was_mapped |= for_clients != for_nodes;
  if (to.takes_client_address && self->state.routes->was_mapped)
    self->send(caf::actor_cast<address_registry_handle>(to.handle), advertise_address{for_clients});
  const auto& address = to.takes_client_address ? for_nodes : for_clients;
  if (!to.registered_address.empty() && to.registered_address != address)
    send_unregistration(self, to);
  to.registered_address = address;
}

/// In the newest form that the name server knows.
pending_response<broker_registered> send_registration(pointer self, const route_desk::link& to,
                                                      register_replica request) {
  if (const auto& zone = self->state.config.zone_name; to.takes_zones && !zone.empty())
    return make_request(self, caf::actor_cast<zone_registry_handle>(to.handle), caf::infinite,
                        register_in_zone{std::move(request), zone});
  if (to.takes_changes)
    return make_request(self, caf::actor_cast<replica_registry_handle>(to.handle), caf::infinite,
                        std::move(request));
  return make_request(self, to.handle, caf::infinite, std::move(request.replica));
}

void do_one(pointer self, const announce_broker& what);

void register_at(pointer self, const std::string& address, register_replica request) {
  const auto& to = self->state.routes->name_servers.at(address);
  const auto generation = to.generation;
  const auto id = request.replica.broker_id;
  // The cluster's topics come with heartbeats, and not with each change.
  const bool is_change = request.has_only_changes && request.since != request.replica.version;
  request.replica.is_new &= !is_change;
  send_registration(self, to, std::move(request))
    .then(
      [=](const broker_registered& answer) {
        if (!is_current(*self->state.routes, address, generation)) return;
        if (!is_change) take_cluster_topics(self, answer.cluster_topics);
        hear_of_master(self, address, answer.master_address);
        carry_out(self, self->state.routes->registrations.answered(address, self->clock().now()));
        offer_routes(self, address);
      },
      [=](const caf::error& failure) {
        if (!is_current(*self->state.routes, address, generation)) return;
        forget_told(self->state.routes->name_servers.at(address));
        if (code_of(failure) == errc::topic_not_exist)
          return do_one(self, announce_broker{address});
        self->state.routes->refused_as = id;
        if (code_of(failure) == errc::broker_name_taken)
          be_refused(self, address, sentence(failure));
        else
          lose(self, address, sentence(failure));
      });
}

void do_one(pointer self, const announce_broker& what) {
  auto& desk = *self->state.routes;
  auto link = desk.name_servers.find(what.address);
  if (link == desk.name_servers.end()) return;
  auto& to = link->second;
  prepare_addresses(self, to);
  desk.registered_as = registered_id(self->state);
  const auto request = std::make_shared<register_replica>(registration(self->state, to));
  desk.had_messages = request->has_messages;
  to.changed.clear();
  if (to.takes_changes) to.told = request->replica.version;
  if (request->has_only_changes) return register_at(self, what.address, std::move(*request));
  // No other registration overtakes this one, because each waits for the response to the last.
  const auto& topics = topics_of(self->state).by_name();
  self->state.definitions_worker.run(
    self, topics.size(),
    [request, topics, allowed = routed_permission(self->state)] {
      for (const auto& [name, topic] : topics)
        request->replica.topics.push_back(with_broker_permission(topic, allowed));
    },
    [=, address = what.address, generation = to.generation](const caf::error& why) {
      if (!is_current(*self->state.routes, address, generation)) return;
      why ? lose(self, address, sentence(why)) : register_at(self, address, std::move(*request));
    });
}

/// Where controllers decide who is the master, another one has the name by right, and this broker
/// will be its slave, or is it already.
void do_one(pointer self, const give_up_name& what) {
  const auto& state = self->state;
  if (state.routes->refused_as == 0 && !state.config.controller_addr.empty()) return;
  log::error("broker-name-taken", what.why, "; this broker exits");
  stop(self, make_error(errc::broker_name_taken, what.why));
}

void do_one(pointer self, const drop_name_server& what) {
  log::warn("name-server-silent", "name server ", log::as{"address", what.address},
            " does not respond; reconnecting");
  forget_link(self, what.address);
}

void carry_out(pointer self, const registration_table::effects& effects) {
  for (const auto& effect : effects)
    std::visit([&](const auto& one) { do_one(self, one); }, effect);
}

} // namespace

std::shared_ptr<route_desk> make_route_desk(const broker_config& config) {
  auto desk = std::make_shared<route_desk>();
  desk->registrations = {config.namesrv_addr, config.register_name_server_period};
  return desk;
}

bool is_master(const state& broker) {
  return duty_of(broker) == broker_duty::leading || duty_of(broker) == broker_duty::pausing;
}

/// The newest news counts, but the master is away only when no name server knows it.
void hear_of_master(pointer self, const std::string& name_server, const std::string& master) {
  auto& masters = self->state.routes->masters;
  masters[name_server] = master;
  const auto is_known = std::any_of(masters.begin(), masters.end(),
                                    [](const auto& one) { return !one.second.empty(); });
  if (!master.empty() || !is_known) tell_keeper(self, master);
}

std::int64_t registered_id(const state& broker) {
  return is_master(broker) ? 0 : broker.config.broker_id;
}

std::int64_t epoch_of(const state& broker) {
  const auto reign = reign_of(broker);
  return reign == 0 && is_master(broker) ? broker.parts.identity.epoch : reign;
}

void renew_registration(pointer self) {
  const auto& config = self->state.config;
  auto& desk = *self->state.routes;
  if (is_joining(self->state)) {
    unregister(self);
    desk.registrations = {config.namesrv_addr, config.register_name_server_period};
    return;
  }
  restart_route_poll(self->state);
  announce_topics(self, {}); // a name server that needs all says so
  keep_registered(self);
}

void keep_registered(pointer self) {
  if (is_joining(self->state)) return;
  subscribe_added_topics(self);
  if (self->state.routes->had_messages != has_messages(self->state)) announce_topics(self, {});
  carry_out(self, self->state.routes->registrations.tick(self->clock().now()));
}

void announce_topics(pointer self) {
  for (auto& [address, link] : self->state.routes->name_servers)
    forget_told(link);
  announce_topics(self, {});
}

void announce_topics(pointer self, const std::vector<topic_name>& changed) {
  for (auto& [address, link] : self->state.routes->name_servers)
    if (link.told) link.changed.insert(changed.begin(), changed.end());
  carry_out(self, self->state.routes->registrations.topics_changed(self->clock().now()));
}

name_server_handle linked_name_server(const state& broker, std::size_t turn) {
  const auto& all = broker.routes->name_servers;
  if (all.empty()) return {};
  return std::next(all.begin(), static_cast<std::ptrdiff_t>(turn % all.size()))->second.handle;
}

replica_probed answer_probe(pointer self, const probe_replica& probe) {
  const auto& broker = self->state;
  const auto now = self->clock().now();
  const auto sender = to_string(caf::actor_cast<caf::actor_addr>(self->current_sender()));
  auto probed = broker.parts.counters->probed.last();
  std::erase_if(probed, [&](const auto& one) {
    return one.first == sender || now - one.second > std::chrono::seconds{5};
  });
  if (probe.gets_responses) probed[sender] = now;
  broker.parts.counters->probed.post(std::move(probed));
  const bool has_lapsed = broker.parts.lease && broker.parts.lease->has_lapsed(now);
  return {(is_master(broker) && !has_lapsed) || duty_of(broker) == broker_duty::acting,
          broker.config.namesrv_addr};
}

std::string refused_because(const state& broker) { return broker.routes->registrations.refusal(); }

bool bury_name_server(pointer self, const caf::actor_addr& who) {
  std::vector<std::string> dead;
  for (const auto& [address, link] : self->state.routes->name_servers)
    if (link.handle.address() == who) dead.push_back(address);
  for (const auto& address : dead)
    lose(self, address, "its process exited");
  return !dead.empty();
}

void unregister(pointer self) {
  const auto& broker = self->state;
  broker.routes->masters.clear();
  for (const auto& [address, link] : std::exchange(broker.routes->name_servers, {})) {
    self->demonitor(link.handle.address());
    drop_route_source(broker, address);
    if (broker.stops_owing && is_master(broker)) continue;
    send_unregistration(self, link);
  }
}

} // namespace cafmq::front_door

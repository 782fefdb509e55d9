#include "actors/name_server/name_server_actor.hpp"

#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/sec.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>

#include "actors/name_server/name_server_state_actor.hpp"
#include "actors/name_server/registration_refusals.hpp"
#include "actors/name_server/responsible_brokers_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/force_command.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/expensive_checks.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "actors/support/sender_actor.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/name_server_readiness.hpp"
#include "messages/names.hpp"

namespace cafmq::name_server {

namespace {

/// How long a broker may take to show that it lives, when another one wants its name.
constexpr std::chrono::seconds life_sign_limit{3};
/// Brokers dial an absent name server every second, so all follow the first within this time.
constexpr std::chrono::seconds registration_spread{2};
constexpr std::chrono::seconds startup_time_max{10};

bool is_known(const name_server_state& state, const caf::actor_addr& who) {
  if (state.tickets.contains(who)) return true;
  for (const auto& [member, registrant] : state.registrants)
    if (registrant == who) return true;
  return false;
}

/// Ends the monitoring of somebody nothing is kept of any more.
void release(pointer self, const caf::actor_addr& who) {
  if (is_known(self->state, who)) return;
  self->demonitor(who);
  self->state.advertised.erase(who);
}

void publish(pointer self, const std::vector<topic_name>& changed) {
  auto& state = self->state;
  for (const auto& topic : changed) {
    auto interested = state.subscriptions.interested(topic);
    if (interested.empty()) continue;
    topic_route_changed news{native_route(state, topic).value_or(topic_route{topic, {}, {}})};
    for (auto who : interested)
      self->send(state.subscribers.at(who), news);
  }
}

void forget_subscriber(pointer self, route_subscriptions::subscriber who) {
  auto& state = self->state;
  state.subscriptions.remove(who);
  auto found = state.subscribers.find(who);
  if (found == state.subscribers.end()) return;
  auto address = found->second.address();
  state.subscribers.erase(found);
  state.tickets.erase(address);
  release(self, address);
}

void forget_member(pointer self, const broker_key& member) {
  auto& registrants = self->state.registrants;
  auto found = registrants.find(member);
  if (found == registrants.end()) return;
  auto address = found->second;
  if (member.broker_id == 0) expect_master(self, member.broker);
  registrants.erase(found);
  release(self, address);
}

/// A broker has restarted at the address of `former`. If that is a host name, the former machine
/// may have vanished with its connections open, and the proxies of this process would go on using
/// them.
void disconnect_if_silent(caf::scheduled_actor* asker, const caf::actor_addr& former,
                          const std::string& address, const link_closer& close_links) {
  constexpr std::chrono::seconds limit{1};
  const auto broker = caf::actor_cast<broker_handle>(former);
  if (!close_links || !broker || former.node() == asker->node()) return;
  make_request(asker, broker, limit, get_topic_configs{{auto_create_topic_key}})
    .then([](const topic_configs&) {},
          [=, process = former.node()](const caf::error& why) {
            if (why != caf::sec::request_timeout) return;
            log::info("broker-gone", "the former process at ", log::as{"address", address},
                      " is silent, and another one has registered there; it is disconnected");
            close_links(process);
          });
}

void note_registrant(pointer self, const register_broker& broker, const caf::actor_addr& sender) {
  auto& state = self->state;
  if (state.is_starting && state.registrants.empty())
    self->delayed_send(self, registration_spread, end_startup{});
  auto known = state.registrants.find(key_of(broker));
  if (known == state.registrants.end() || known->second != sender) {
    for (const auto& [member, registrant] : state.registrants)
      if (member.address == broker.address && registrant.node() != sender.node())
        disconnect_if_silent(self, registrant, member.address, state.close_links);
    if (sender && !is_known(state, sender)) self->monitor(sender);
    forget_member(self, key_of(broker));
    if (sender) state.registrants[key_of(broker)] = sender;
    if (broker.broker_id == 0 && !state.queries.held.empty()) self->send(self, route_queries_due{});
    log::info("broker-registered", "broker ", broker.broker, " (id ",
              log::as{"brokerId", broker.broker_id}, ") registered from ",
              log::as{"address", broker.address}, " with ", broker.topics.size(), " topics");
  }
  // It may have had another id until now: a slave has become the master, or the other way round.
  std::vector<broker_key> former;
  for (const auto& [member, registrant] : state.registrants)
    if (member.broker == broker.broker && member.address == broker.address
        && member.broker_id != broker.broker_id)
      former.push_back(member);
  for (const auto& member : former)
    forget_member(self, member);
  if (broker.client_address.empty())
    state.advertised.erase(sender);
  else if (sender)
    state.advertised[sender] = {broker.client_address, to_string(sender.node())};
}

broker_registered add_broker(pointer self, const register_broker& broker,
                             const caf::actor_addr& sender) {
  auto& state = self->state;
  note_registrant(self, broker, sender);
  state.logs.add(broker, self->clock().now());
  const bool is_new = state.routes.holder_of(broker) != broker.address;
  auto added = state.routes.add(broker, self->clock().now());
  if (is_new) save_cluster_record(self);
  state.routes.set_zone(key_of(broker), broker.zone);
  publish(self, added.changed);
  return broker_registered{std::move(added.master_address), std::move(added.cluster_topics)};
}

sign_of_life sign_of(const caf::error& failure) {
  if (failure == caf::sec::request_timeout) return sign_of_life::silent;
  if (failure == caf::sec::request_receiver_down) return sign_of_life::ended;
  return sign_of_life::answered; // to refuse a question takes life, too
}

/// The process that registered the member with this broker's name and id; null: it has gone.
broker_handle registrant_of(const name_server_state& state, const register_broker& broker) {
  auto address = state.routes.holder_of(broker);
  for (const auto& [member, registrant] : state.registrants)
    if (member.broker == broker.broker && member.broker_id == broker.broker_id
        && member.address == address)
      return caf::actor_cast<broker_handle>(registrant);
  return {};
}

/// Two brokers want one name. The first keeps it while it lives, so it is asked something small.
caf::result<broker_registered> settle_dispute(pointer self, const register_broker& broker) {
  auto sender = sender_address(self);
  auto holder = registrant_of(self->state, broker);
  if (!holder || holder.address() == sender) return add_broker(self, broker, sender);
  if (self->state.routes.is_apache(broker.broker)) // its connection is open
    return refuse_second(broker, self->state.routes.holder_of(broker), sign_of_life::answered);
  auto promise = self->make_response_promise<broker_registered>();
  auto decide = [=](sign_of_life sign) mutable {
    const auto& routes = self->state.routes;
    // Much may have happened since the question.
    if (routes.examine(broker) == broker_claim::undisputed || routes.may_succeed(broker, sign))
      promise.deliver(add_broker(self, broker, sender));
    else
      promise.deliver(refuse_second(broker, routes.holder_of(broker), sign));
  };
  make_request(self, holder, life_sign_limit, get_topic_configs{{auto_create_topic_key}})
    .then([=](const topic_configs&) mutable { decide(sign_of_life::answered); },
          [=](const caf::error& failure) mutable { decide(sign_of(failure)); });
  return promise;
}

/// D29: whatever a controller says, an empty or unrelated store must not hide the broker's log.
caf::result<broker_registered> take_registration(pointer self, const register_broker& broker) {
  auto& state = self->state;
  if (auto problem = check_registration(state.routes, broker)) return problem;
  if (state.routes.holder_of(broker) != broker.address)
    if (const auto rival = state.logs.rival_of(broker))
      return refuse(broker, "its store is empty or unrelated, and the replica at " + *rival
                              + " has the messages of this broker. Check broker.controllerAddr on "
                                "all replicas, or accept the loss of those messages with "
                              + force_command(broker.broker.value, "ID", broker.address));
  const bool is_disputed = state.routes.examine(broker) == broker_claim::disputed;
  if (broker.has_only_changes && (is_disputed || !state.routes.can_add_changes(broker)))
    return make_error(errc::topic_not_exist, "the registration must list all topics");
  if (is_disputed) return settle_dispute(self, broker);
  return add_broker(self, broker, sender_address(self));
}

/// The sender is the session of the broker's connection, and ends with it.
caf::result<apache_broker_registered> take_apache_registration(pointer self,
                                                               const register_apache_broker& one) {
  auto& state = self->state;
  const auto& broker = one.member;
  if (auto problem = check_registration(state.routes, broker)) return problem;
  if (state.routes.examine(broker) == broker_claim::disputed)
    return refuse_second(broker, state.routes.holder_of(broker), sign_of_life::answered);
  note_registrant(self, broker, sender_address(self));
  auto added = state.routes.add(one, self->clock().now());
  publish(self, added.changed);
  return apache_broker_registered{std::move(added.master_address),
                                  state.routes.ha_address_of(broker.broker),
                                  state.kv.table.entries(order_topic_namespace)};
}

void leave_routes(pointer self, const broker_key& member, const std::vector<topic_name>& changed,
                  const char* why) {
  log::info("broker-gone", "broker ", member.broker, " (id ", log::as{"brokerId", member.broker_id},
            ") at ", log::as{"address", member.address}, " is removed from the routes: ", why);
  forget_member(self, member);
  publish(self, changed);
}

void log_forgotten(pointer self, const unregister_broker& broker) {
  self->state.logs.forget(broker.broker, broker.address);
  save_cluster_record(self);
  audit::native_change(self->system(), self->current_sender(), change_text(broker), "done");
  log::info("broker-forgotten", "missing broker ", broker.broker, " (id ",
            log::as{"brokerId", broker.broker_id}, ") is no longer expected back");
}

/// Only who has registered a member can take it out. A missing one can be forgotten by anybody: it
/// may never come back.
void unregister(pointer self, const unregister_broker& broker) {
  auto& state = self->state;
  const auto member = key_of(broker);
  auto known = state.registrants.find(member);
  if (known != state.registrants.end() && known->second == sender_address(self))
    leave_routes(self, member, state.routes.stop(member, self->clock().now()),
                 "it stopped cleanly");
  else if (const bool was_listed =
             state.sites.forget(broker.broker, broker.broker_id, self->clock().now());
           state.routes.roster().forget(broker.broker, broker.broker_id) || was_listed)
    log_forgotten(self, broker);
}

/// Only the connection that has registered a broker speaks for it.
caf::result<name_server_changed> take_apache_signal(pointer self,
                                                    const apache_broker_signal& signal) {
  auto& state = self->state;
  const auto sender = sender_address(self);
  const auto known = std::ranges::find_if(state.registrants, [&](const auto& one) {
    return one.second == sender && one.first.cluster == signal.cluster
           && one.first.address == signal.address;
  });
  if (known == state.registrants.end())
    return make_error(errc::no_permission,
                      "no broker at " + signal.address + " has registered over this connection");
  const auto member = known->first;
  if (signal.is_stopping)
    leave_routes(self, member, state.routes.stop(member, self->clock().now()),
                 "it stopped cleanly");
  else
    state.routes.touch(member, self->clock().now());
  return name_server_changed{};
}

caf::result<name_server_changed> set_queues(pointer self, const set_topic_queues& change) {
  if (!self->state.routes.set_queues(change.topic, change.queues))
    return make_error(errc::broker_not_exist, "the route of topic " + change.topic.value
                                                + " names a broker that is not registered");
  publish(self, {change.topic});
  return name_server_changed{};
}

/// Readers see a change only after it is on disk.
caf::result<name_server_changed> change_kv(pointer self, const change_kv_config& change) {
  auto& state = self->state;
  const auto publish_route = [=] {
    if (change.space == order_topic_namespace) publish(self, {{change.key}});
  };
  if (!state.kv.save) {
    if (auto problem = state.kv.table.apply(change)) return problem;
    if (change.value)
      log::warn("kv-config-not-persisted", "the key-value configuration is lost at a restart, "
                                           "because namesrv.kvConfigPath is not set");
    publish_route();
    return name_server_changed{};
  }
  if (!state.kv_writer) {
    state.kv_writer = spawn_kv_writer(self->system(), state.kv);
    self->link_to(state.kv_writer);
  }
  auto promise = self->make_response_promise<name_server_changed>();
  make_request(self, state.kv_writer, caf::infinite, change)
    .then(
      [=](const name_server_changed& done) mutable {
        static_cast<void>(self->state.kv.table.apply(change)); // the writer has checked it
        publish_route();
        promise.deliver(done);
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

void subscribe(pointer self, const subscribe_routes& wanted) {
  auto& state = self->state;
  auto address = sender_address(self);
  if (!address) return;
  auto known = state.tickets.find(address);
  auto ticket = known == state.tickets.end() ? state.next_ticket : known->second;
  if (!state.subscriptions.subscribe(ticket, wanted.topics, self->clock().now())) {
    log::warn("route-subscription-refused", "a subscription to ", wanted.topics.size(),
              " routes exceeds the limits; the client must poll");
    return;
  }
  if (wanted.topics.empty()) return forget_subscriber(self, ticket);
  if (known != state.tickets.end()) return;
  ++state.next_ticket;
  if (!is_known(state, address)) self->monitor(address);
  state.tickets[address] = ticket;
  state.subscribers[ticket] = caf::actor_cast<route_listener_handle>(self->current_sender());
}

/// Everything that hangs on a dead actor goes at once.
void bury(pointer self, const caf::actor_addr& who) {
  auto& state = self->state;
  std::vector<broker_key> members;
  for (const auto& [member, registrant] : state.registrants)
    if (registrant == who) members.push_back(member);
  for (const auto& member : members)
    leave_routes(self, member, state.routes.lose(member, self->clock().now()),
                 "its process exited, or the connection to it was lost");
  if (auto ticket = state.tickets.find(who); ticket != state.tickets.end())
    forget_subscriber(self, ticket->second);
  lose_peer(self, who);
}

void expire(pointer self, const name_server_config& config) {
  auto now = self->clock().now();
  auto expired = self->state.routes.expire(now);
  self->state.logs.expire(now);
  self->state.sites.expire(now);
  for (const auto& member : expired.members) {
    log::warn("broker-expired", "broker ", member.broker, " (id ",
              log::as{"brokerId", member.broker_id}, ") at ", log::as{"address", member.address},
              " was silent for longer than its timeout (by default ",
              config.broker_not_active_timeout.count(), " ms) and is removed from the routes");
    forget_member(self, member);
  }
  publish(self, expired.changed);
  for (auto who : self->state.subscriptions.expire(now))
    forget_subscriber(self, who);
  self->delayed_send(self, config.scan_not_active_broker_interval, expire_silent{});
}

void begin(pointer self, const name_server_config& config, kv_storage storage,
           const connector_handle& connector) {
  make_safe(self);
  self->set_down_handler([=](caf::down_msg& down) { bury(self, down.source); });
  self->state.routes = route_table{config};
  self->state.logs = known_logs{config.broker_not_active_timeout + absence_limit(config)};
  self->state.kv = std::move(storage);
  self->state.follows_order_config = config.order_message_enable;
  self->state.subscriptions = route_subscriptions{config};
  self->delayed_send(self, config.scan_not_active_broker_interval, expire_silent{});
  self->delayed_send(self, startup_time_max, end_startup{});
  self->state.readiness.connector = connector;
  restore_cluster_record(self);
  if (connector) run_round(self);
}

inbox::behavior_type name_server_actor(pointer self, const name_server_config& config,
                                       kv_storage storage, const connector_handle& connector,
                                       name_server_site site, link_closer close_links) {
  self->state.close_links = std::move(close_links);
  begin_site(self, config, std::move(site));
  begin(self, config, std::move(storage), connector);
  return {
    [=](await_registrations done) -> caf::result<await_registrations> {
      if (!self->state.is_starting) return done;
      return self->state.awaiting_registrations.emplace_back(
        self->make_response_promise<await_registrations>());
    },
    [=](end_startup) {
      self->state.is_starting = false;
      for (auto& one : std::exchange(self->state.awaiting_registrations, {}))
        one.deliver(await_registrations{});
    },
    [=](round_due) { run_round(self); },
    [=](route_queries_due) { answer_held_queries(self); },
    [=](report_reach& report) { return take_report(self, std::move(report)); },
    [=](const get_name_server_status&) { return report_status(self); },
    [=](const get_site& query) {
      auto listing = list_site(self, query.broker);
      if (!query.broker.value.empty())
        listing.uncopied = self->state.sites.uncopied_names(self->clock().now());
      return listing;
    },
    [=](report_site& report) { return take_site_report(self, std::move(report)); },
    [=](watch_readiness) { add_watcher(self); },
    [=](const register_broker& broker) { return take_registration(self, broker); },
    [=](const unregister_broker& broker) { unregister(self, broker); },
    [=](const get_topic_route& query) -> caf::result<topic_route> {
      if (auto route = native_route(self->state, query.topic)) return std::move(*route);
      return unserved(self, query.topic);
    },
    [=](const subscribe_routes& wanted) { subscribe(self, wanted); },
    [=](const describe_topics& query) -> caf::result<topic_overview> {
      return topic_overview{self->state.routes.describe(query.pattern)};
    },
    [=](const get_cluster_info&) { return list_cluster(self); },
    [=](const get_client_addresses& query) { return list_client_addresses(self, query); },
    [=](expire_silent) { expire(self, config); },
    [=](const admit_writers& wish) -> caf::result<writers_admitted> {
      const auto topics = self->state.routes.admit_writers(wish.broker, wish.may_write);
      if (!topics) return topics.error();
      log::info("write-permission-changed", "an operator ", wish.may_write ? "granted" : "revoked",
                " the write permission of broker ", wish.broker);
      audit::native_change(self->system(), self->current_sender(), change_text(wish), "done");
      publish(self, *topics);
      return writers_admitted{static_cast<std::int32_t>(topics->size())};
    },
    [=](const find_responsible_brokers& query) {
      return or_learner(self, find_responsible(self->state.routes, self->state.registrants,
                                               query.broker, self->clock().now()));
    },
    [=](const find_registered_broker& at) {
      const auto& state = self->state;
      return find_registered(state.routes, state.registrants, at.address);
    },
    [=](const register_apache_broker& broker) { return take_apache_registration(self, broker); },
    [=](const apache_broker_signal& signal) { return take_apache_signal(self, signal); },
    [=](const set_topic_queues& change) { return set_queues(self, change); },
    [=](const remove_topic_route& change) {
      self->state.routes.remove_topic(change.topic, change.cluster);
      publish(self, {change.topic});
      return name_server_changed{};
    },
    [=](const get_ordered_route& query) { return take_route_query(self, query); },
    [=](const change_kv_config& change) { return change_kv(self, change); },
    [=](const get_kv_namespace& query) {
      return kv_namespace{self->state.kv.table.entries(query.space)};
    },
  };
}

} // namespace

} // namespace cafmq::name_server

namespace cafmq {

local_name_server_handle spawn_name_server(caf::actor_system& system, name_server_config config,
                                           kv_storage storage, connector_handle connector,
                                           name_server_site site, link_closer close_links) {
  return system.spawn(name_server::name_server_actor, std::move(config), std::move(storage),
                      std::move(connector), std::move(site), std::move(close_links));
}

} // namespace cafmq

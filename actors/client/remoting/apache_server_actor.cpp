#include "actors/client/remoting/apache_server_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "actors/client/remoting/native_forwarding_actor.hpp"
#include "actors/client/remoting/remote_requests.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/access.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/admin/users.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/remoting/name_server_bodies.hpp"

namespace cafmq::remote {

/// A reminder to itself.
struct poll_apache {};

} // namespace cafmq::remote

CAFMQ_LOCAL_MESSAGE(cafmq::remote::poll_apache)

namespace cafmq::remote {

namespace {

using remoting::command;
using remoting::name_server_code;
using remoting::request_code;

/// Apache pushes no route changes.
constexpr std::chrono::seconds apache_poll_period{5};
/// Less than a broker waits for its registration, so that it gets a new connection afterwards.
constexpr std::chrono::seconds apache_silence_limit{15};

struct apache_name_server_state {
  static inline const char* name = "apache_name_server";

  remote_calls calls{{}};
  line_handle line;
  std::size_t open_calls = 0;
  caf::actor_clock::time_point silent_since{}; ///< while calls are open
  std::set<topic_name> registered;             ///< over this connection
  caf::weak_actor_ptr subscriber;
  std::map<topic_name, topic_route> subscribed; ///< as last sent
};

using apache_inbox =
  extended_handle<translated_name_server, void(frames_received), void(poll_apache)>;
using apache_pointer = apache_inbox::stateful_pointer<apache_name_server_state>;
using registration_promise = caf::typed_response_promise<broker_registered>;

void ask_apache(apache_pointer self, call what, const remote_calls::reader& then) {
  auto& state = self->state;
  if (state.open_calls++ == 0) state.silent_since = self->clock().now();
  auto frame = state.calls.ask(std::move(what), [=](const command& answer) {
    --self->state.open_calls;
    self->state.silent_since = self->clock().now();
    then(answer);
  });
  self->send(state.line, std::move(frame));
}

void ask_apache_route(apache_pointer self, const topic_name& topic,
                      const std::function<void(const caf::expected<topic_route>&)>& then) {
  ask_apache(self, {request_code::get_topic_route, {{"topic", topic.value}}},
             [=](const command& answer) {
               const auto refused = error_in(answer);
               then(refused ? refused : remoting::read_any_route(answer.body, topic));
             });
}

void ask_apache_cluster(apache_pointer self,
                        const std::function<void(const caf::expected<cluster_info>&)>& then) {
  ask_apache(self, {request_code::get_cluster_info}, [=](const command& answer) {
    const auto refused = error_in(answer);
    then(refused ? refused : remoting::read_any_cluster(answer.body));
  });
}

/// Empty: no broker is registered with this name and id.
std::string registered_address(const cluster_info& cluster, const broker_name& name,
                               std::int64_t id) {
  const auto found = std::ranges::find(cluster.brokers, name, &broker_route::broker);
  return found != cluster.brokers.end() && found->addresses.contains(id) ? found->addresses.at(id)
                                                                         : std::string{};
}

caf::error name_taken(const register_broker& broker, const std::string& holder) {
  return make_error(errc::broker_name_taken,
                    "broker " + broker.broker.value + " at " + broker.address
                      + " cannot register: id " + std::to_string(broker.broker_id)
                      + " is registered from " + holder
                      + " already; give one of them another brokerName, or stop it");
}

/// Apache can delete a route only for a whole cluster, so this waits for the last broker.
void delete_empty_route(apache_pointer self, const topic_name& topic) {
  ask_apache_route(self, topic, [=](const caf::expected<topic_route>& route) {
    const auto is_empty = [](const auto& one) { return one.read_queues + one.write_queues == 0; };
    if (route && std::ranges::all_of(route->queues, is_empty)
        && !self->state.registered.contains(topic))
      ask_apache(self, {request_code::delete_topic_in_name_server, {{"topic", topic.value}}},
                 [](const command&) {});
  });
}

/// Apache also answers "success" when it ignores a master with a lower epoch.
void confirm_registration(apache_pointer self, const register_broker& broker,
                          registration_promise promise) {
  ask_apache_cluster(self, [=](const caf::expected<cluster_info>& cluster) mutable {
    if (!cluster) return static_cast<void>(promise.deliver(cluster.error()));
    const auto holder = registered_address(*cluster, broker.broker, broker.broker_id);
    if (holder == broker.address)
      promise.deliver(broker_registered{registered_address(*cluster, broker.broker, 0)});
    else if (holder.empty())
      promise.deliver(make_error(errc::system_error, "it did not keep the registration"));
    else
      promise.deliver(name_taken(broker, holder));
  });
}

/// A deleted topic is registered once more, without queues.
void send_registration(apache_pointer self, register_broker broker, registration_promise promise) {
  auto deleted = std::exchange(self->state.registered, {});
  for (const auto& topic : broker.topics) {
    self->state.registered.insert(topic.topic);
    deleted.erase(topic.topic);
  }
  for (const auto& topic : deleted)
    broker.topics.push_back({topic, 0, 0, 0, 0, false, {}});
  call what{static_cast<request_code>(name_server_code::register_broker)};
  what.body = remoting::registration_body(broker);
  what.fields = remoting::registration_fields(broker, what.body);
  broker.topics.clear();
  ask_apache(self, std::move(what), [=](const command& answer) mutable {
    if (auto refused = error_in(answer)) return static_cast<void>(promise.deliver(refused));
    for (const auto& topic : deleted)
      delete_empty_route(self, topic);
    confirm_registration(self, broker, promise);
  });
}

caf::result<broker_registered> register_at_apache(apache_pointer self,
                                                  const register_broker& broker) {
  auto promise = self->make_response_promise<broker_registered>();
  ask_apache_cluster(self, [=](const caf::expected<cluster_info>& cluster) mutable {
    if (!cluster) return static_cast<void>(promise.deliver(cluster.error()));
    const auto holder = registered_address(*cluster, broker.broker, broker.broker_id);
    const bool is_elected = broker.broker_id == 0 && broker.epoch > 1; // after a failover
    if (holder.empty() || holder == broker.address || is_elected)
      send_registration(self, broker, promise);
    else
      promise.deliver(name_taken(broker, holder));
  });
  return promise;
}

void unregister_at_apache(apache_pointer self, const unregister_broker& broker) {
  // Apache removes the id whichever address has it.
  ask_apache_cluster(self, [=](const caf::expected<cluster_info>& cluster) {
    if (cluster && registered_address(*cluster, broker.broker, broker.broker_id) == broker.address)
      ask_apache(self,
                 {static_cast<request_code>(name_server_code::unregister_broker),
                  {{"brokerAddr", broker.address},
                   {"brokerId", std::to_string(broker.broker_id)},
                   {"brokerName", broker.broker.value},
                   {"clusterName", broker.cluster.value}}},
                 [](const command&) {});
  });
}

void push_if_changed(apache_pointer self, const topic_route& route) {
  auto& state = self->state;
  const auto known = state.subscribed.find(route.topic);
  if (known == state.subscribed.end() || std::exchange(known->second, route) == route) return;
  if (const auto subscriber = state.subscriber.lock())
    self->send(caf::actor_cast<route_listener_handle>(subscriber), topic_route_changed{route});
}

void poll_apache_routes(apache_pointer self) {
  auto& state = self->state;
  self->delayed_send(self, apache_poll_period, poll_apache{});
  if (state.open_calls > 0) {
    if (self->clock().now() - state.silent_since >= apache_silence_limit) self->quit();
    return;
  }
  for (const auto& entry : state.subscribed)
    ask_apache_route(self, entry.first, [=, topic = entry.first](const auto& route) {
      if (route || code_of(route.error()) == errc::topic_not_exist)
        push_if_changed(self, route ? *route : topic_route{topic, {}, {}});
    });
}

void subscribe_at_apache(apache_pointer self, const subscribe_routes& wanted) {
  auto& state = self->state;
  state.subscriber = caf::actor_cast<caf::weak_actor_ptr>(self->current_sender());
  auto former = std::exchange(state.subscribed, {});
  for (const auto& topic : wanted.topics)
    state.subscribed[topic] = std::move(former[topic]);
}

/// A callback that responds to the current request.
template <class Reply>
auto responder(caf::typed_response_promise<Reply> promise) {
  return [promise](const caf::expected<Reply>& found) mutable {
    found ? promise.deliver(*found) : promise.deliver(found.error());
  };
}

/// Opens the connection; the actor exits when that closes.
template <class Self>
void own_line(Self* self, const line_maker& line) {
  self->state.line = line(caf::actor_cast<line_end>(self->ctrl()));
  self->monitor(self->state.line);
  self->set_down_handler([=](caf::down_msg& down) { self->quit(std::move(down.reason)); });
}

apache_inbox::behavior_type apache_name_server(apache_pointer self, const line_maker& line) {
  make_safe(self);
  forward_native_requests(self, [](const call&, const native_reader& then) {
    then(make_error(errc::not_supported, "Apache's name server does not support this operation"));
  });
  own_line(self, line);
  self->delayed_send(self, apache_poll_period, poll_apache{});
  return {
    [=](const register_broker& broker) { return register_at_apache(self, broker); },
    [=](const unregister_broker& broker) { unregister_at_apache(self, broker); },
    [=](const get_topic_route& query) -> caf::result<topic_route> {
      auto promise = self->make_response_promise<topic_route>();
      ask_apache_route(self, query.topic, responder(promise));
      return promise;
    },
    [=](const subscribe_routes& wanted) { subscribe_at_apache(self, wanted); },
    [](const describe_topics&) -> caf::result<topic_overview> {
      return make_error(errc::not_supported, "Apache's name server does not describe topics");
    },
    [=](const get_cluster_info&) -> caf::result<cluster_info> {
      auto promise = self->make_response_promise<cluster_info>();
      ask_apache_cluster(self, responder(promise));
      return promise;
    },
    [=](const frames_received& notification) {
      if (!self->state.calls.take(notification, [](const command&) {})) self->quit();
    },
    [=](poll_apache) { poll_apache_routes(self); },
  };
}

struct apache_broker_state {
  static inline const char* name = "apache_broker";

  line_handle line;
};

caf::behavior apache_broker(caf::stateful_actor<apache_broker_state>* self,
                            const std::string& address, const line_maker& line) {
  make_safe(self);
  own_line(self, line);
  const auto why = "the broker at " + address
                   + " is an Apache RocketMQ broker, which CafMQ does not replicate with; give "
                     "CafMQ's brokers their own brokerName";
  self->set_default_handler(
    [=](caf::scheduled_actor* who, caf::message_view&) -> caf::result<caf::message> {
      if (who->current_message_id().is_request()) return make_error(errc::not_supported, why);
      return caf::message{};
    });
  return {
    [](const frames_received&) {},
  };
}

} // namespace

caf::actor spawn_apache_name_server(caf::actor_system& system, const line_maker& line) {
  return caf::actor_cast<caf::actor>(system.spawn(apache_name_server, line));
}

caf::actor spawn_apache_broker(caf::actor_system& system, const std::string& address,
                               const line_maker& line) {
  return system.spawn(apache_broker, address, line);
}

} // namespace cafmq::remote

#include "actors/client/remoting/remote_name_server_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "actors/client/remoting/broker_endpoint.hpp"
#include "actors/client/remoting/connection_watch.hpp"
#include "actors/client/remoting/master_watch.hpp"
#include "actors/client/remoting/native_forwarding_actor.hpp"
#include "actors/client/remoting/remote_requests.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/client_addresses.hpp"
#include "messages/names.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/remoting/name_server_bodies.hpp"
#include "messages/remoting/proxy_fields.hpp"
#include "messages/transactions.hpp"

namespace cafmq::remote {

/// A reminder to itself.
struct poll_again {
  topic_name topic;
};

} // namespace cafmq::remote

CAFMQ_LOCAL_MESSAGE(cafmq::remote::poll_again)

namespace cafmq::remote {

namespace {

using remoting::command;
using remoting::request_code;

struct name_server_state {
  static inline const char* name = "remote_name_server";

  std::optional<remote_calls> calls;
  line_handle line;
  /// The native protocol has no response to forgetting a broker, so the tool asks for the cluster
  /// behind it. That question waits here, and fails if the server has refused.
  std::size_t open_changes = 0;
  caf::error refusal;
  std::vector<std::function<void()>> waiting;
  route_listener routes;
  master_watch masters;
  caf::weak_actor_ptr subscriber;
  routing mode = routing::extended;
  connection_watch connection;
  topic_name heartbeat_topic; ///< empty: the client waits for no route
  bool has_client_addresses = false;
};

using server_inbox =
  extended_handle<translated_name_server, void(frames_received), void(poll_again),
                  void(broker_connection_changed), void(check_connection)>;
using server_pointer = server_inbox::stateful_pointer<name_server_state>;

void send_call(server_pointer self, call what, remote_calls::reader then) {
  self->send(self->state.line, self->state.calls->ask(std::move(what), std::move(then)));
}

template <class Reply>
void fulfil(caf::typed_response_promise<Reply>& promise, caf::expected<Reply> found) {
  found ? promise.deliver(std::move(*found)) : promise.deliver(std::move(found.error()));
}

/// `read` makes the reply of what the server has answered.
template <class Reply, class Read>
void ask_server(server_pointer self, caf::typed_response_promise<Reply> promise, call what,
                Read read) {
  send_call(self, std::move(what),
            [promise = std::move(promise), read = std::move(read)](const command& answer) mutable {
              const auto refused = error_in(answer);
              fulfil(promise, refused ? caf::expected<Reply>{refused} : read(answer));
            });
}

/// Routes have client addresses already, but tools dial the replicas of a `cluster_info`.
void share_client_addresses(server_pointer self, const cluster_info& cluster,
                            const command& answer) {
  client_addresses found;
  if (const auto* text = answer.find(remoting::client_addresses_field)) {
    std::istringstream pairs{std::string{*text}};
    for (std::string node, client; pairs >> node >> client;)
      found.replicas[node].client_address = client;
  }
  self->state.has_client_addresses |= !found.replicas.empty();
  if (!self->state.has_client_addresses || cluster.brokers.empty()) return;
  self->send(caf::actor_cast<typed_handle<void(client_addresses)>>(self->state.routes),
             std::move(found));
}

/// CafMQ's name servers also tell what is missing. Others are asked with `otherwise`.
template <class Reply, class Request, class Read>
void ask_natively(server_pointer self, caf::typed_response_promise<Reply> promise,
                  const Request& request, request_code otherwise, Read read) {
  send_call(self, native_call(request),
            [=, promise = std::move(promise)](const command& answer) mutable {
              auto found = remoting::native_reply_in<Reply>(answer);
              if constexpr (std::is_same_v<Reply, cluster_info>)
                if (found) share_client_addresses(self, *found, answer);
              if (found || code_of(found.error()) != errc::not_supported)
                return fulfil(promise, std::move(found));
              ask_server(self, promise, {otherwise}, read);
            });
}

void poll_route(server_pointer self, const topic_name& topic,
                const std::function<void(caf::expected<topic_route>)>& then) {
  const call what{request_code::get_topic_route,
                  {{"topic", topic.value}, {"acceptStandardJsonOnly", "true"}}};
  send_call(self, what, [=](const command& answer) {
    const auto refused = error_in(answer);
    auto route = refused ? refused : remoting::read_client_route(answer.body, topic);
    if (route && self->state.mode == routing::extended
        && answer.find(remoting::proxied_field) != nullptr)
      use_proxied_endpoints(*route);
    if (route) self->send(self->state.routes, route_polled{*route});
    if (route || code_of(refused) == errc::topic_not_exist)
      if (const auto delay = self->state.masters.note(route ? *route : topic_route{topic, {}, {}}))
        self->delayed_send(self, *delay, poll_again{topic});
    then(std::move(route));
  });
}

caf::result<topic_route> find_route(server_pointer self, const get_topic_route& query) {
  auto promise = self->make_response_promise<topic_route>();
  poll_route(self, query.topic,
             [=](caf::expected<topic_route> route) mutable { fulfil(promise, std::move(route)); });
  return promise;
}

/// Takes the place of the route changes that the native protocol pushes.
void poll_for_subscriber(server_pointer self, const topic_name& topic) {
  self->state.masters.begin_poll(topic);
  poll_route(self, topic, [=](const caf::expected<topic_route>& route) {
    if (const auto subscriber = self->state.subscriber.lock(); subscriber && route)
      self->send(caf::actor_cast<route_listener_handle>(subscriber), topic_route_changed{*route});
  });
}

void subscribe(server_pointer self, const subscribe_routes& wanted) {
  auto& state = self->state;
  state.subscriber = caf::actor_cast<caf::weak_actor_ptr>(self->current_sender());
  state.masters.keep_only(wanted.topics);
  state.heartbeat_topic = wanted.topics.empty() ? topic_name{} : wanted.topics.front();
  if (state.mode != routing::extended || wanted.topics.empty()) return;
  send_call(self, native_call(wanted), [=](const command& answer) {
    if (code_of(remoting::error_in_native(answer)) == errc::not_supported)
      self->state.mode = routing::as_apache;
  });
}

/// A silent name server announces no new master. When this actor exits, the client uses the next.
void watch_connection(server_pointer self) {
  auto& state = self->state;
  if (state.heartbeat_topic.value.empty()) state.connection.received();
  const auto due = state.connection.tick();
  if (due == connection_watch::action::close)
    return self->quit(caf::exit_reason::remote_link_unreachable);
  if (due == connection_watch::action::send_heartbeat)
    send_call(self, {request_code::get_topic_route, {{"topic", state.heartbeat_topic.value}}},
              [](const command&) {});
  self->delayed_send(self, connection_watch::interval, check_connection{});
}

void take_announcement(server_pointer self, const command& request) {
  const auto* type = request.find(remoting::native_type_field);
  if (type == nullptr || *type != remoting::native_type<topic_route_changed>) return;
  if (const auto changed = remoting::decode_native<topic_route_changed>(request.body))
    poll_for_subscriber(self, changed->route.topic);
}

caf::result<topic_overview> find_topics(server_pointer self, const describe_topics& query) {
  auto promise = self->make_response_promise<topic_overview>();
  ask_natively(self, promise, query, request_code::get_all_topics,
               [=](const command& answer) -> caf::expected<topic_overview> {
                 topic_overview all;
                 for (const auto& topic : remoting::read_topics(answer.body))
                   if (matches(topic.value, query.pattern)) all.topics.push_back({topic});
                 return all;
               });
  return promise;
}

caf::result<cluster_info> find_cluster(server_pointer self) {
  auto promise = self->make_response_promise<cluster_info>();
  auto ask = [=]() mutable {
    if (auto refused = std::exchange(self->state.refusal, {}))
      return static_cast<void>(promise.deliver(std::move(refused)));
    ask_natively(self, promise, get_cluster_info{}, request_code::get_cluster_info,
                 [](const command& answer) { return remoting::read_any_cluster(answer.body); });
  };
  if (self->state.open_changes == 0)
    ask();
  else
    self->state.waiting.emplace_back(std::move(ask));
  return promise;
}

void forget_broker(server_pointer self, const unregister_broker& broker) {
  ++self->state.open_changes;
  send_call(self, native_call(broker), [=](const command& answer) {
    auto& state = self->state;
    if (auto refused = remoting::error_in_native(answer)) state.refusal = std::move(refused);
    if (--state.open_changes > 0) return;
    for (const auto& ask : std::exchange(state.waiting, {}))
      ask();
  });
}

server_inbox::behavior_type remote_name_server(server_pointer self, const line_maker& line,
                                               credentials who, const route_listener& routes,
                                               routing mode) {
  make_safe(self);
  forward_native_requests(self, [self](call what, const native_reader& then) {
    send_call(self, std::move(what), body_reader(then));
  });
  self->state.mode = mode;
  self->state.calls.emplace(std::move(who));
  self->state.routes = routes;
  self->state.line = line(self);
  self->monitor(self->state.line);
  self->set_down_handler([=](caf::down_msg& down) { self->quit(std::move(down.reason)); });
  if (mode == routing::extended) watch_connection(self);
  return {
    [](const register_broker&) -> caf::result<broker_registered> {
      return make_error(errc::not_supported, "brokers use the native protocol");
    },
    [=](const unregister_broker& broker) { forget_broker(self, broker); },
    [=](const get_topic_route& query) { return find_route(self, query); },
    [=](const subscribe_routes& wanted) { subscribe(self, wanted); },
    [=](const broker_connection_changed& news) {
      if (news.is_open) return self->state.masters.find(news.address);
      for (const auto& topic : self->state.masters.lose(news.address))
        poll_for_subscriber(self, topic);
    },
    [=](const poll_again& reminder) { poll_for_subscriber(self, reminder.topic); },
    [=](const describe_topics& query) { return find_topics(self, query); },
    [=](const get_cluster_info&) { return find_cluster(self); },
    [=](check_connection) { watch_connection(self); },
    [=](const frames_received& news) {
      self->state.connection.received();
      if (!self->state.calls->take(news, [=](const command& one) { take_announcement(self, one); }))
        self->quit();
    },
  };
}

} // namespace

name_server_handle spawn_remote_name_server(caf::actor_system& system, const line_maker& line,
                                            credentials who, const route_listener& routes,
                                            routing mode) {
  return caf::actor_cast<name_server_handle>(
    system.spawn(remote_name_server, line, std::move(who), routes, mode));
}

} // namespace cafmq::remote

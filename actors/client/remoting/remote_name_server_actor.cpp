#include "actors/client/remoting/remote_name_server_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>
#include <utility>

#include "actors/client/remoting/remote_requests.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/names.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::remote {

namespace {

using remoting::command;
using remoting::request_code;

struct name_server_state {
  static inline const char* name = "remote_name_server";

  std::optional<remote_calls> calls;
  line_handle line;
};

using server_inbox = extended_handle<name_server_handle, void(frames_received)>;
using server_pointer = server_inbox::stateful_pointer<name_server_state>;

/// `read` makes the reply of what the server has answered.
template <class Reply, class Read>
caf::result<Reply> ask_server(server_pointer self, call what, Read read) {
  auto promise = self->make_response_promise<Reply>();
  auto then = [=](const command& answer) mutable {
    caf::expected<Reply> found = error_in(answer);
    if (!error_in(answer)) found = read(answer);
    found ? promise.deliver(std::move(*found)) : promise.deliver(std::move(found.error()));
  };
  self->send(self->state.line, frames_to_send{self->state.calls->ask(std::move(what), then)});
  return promise;
}

server_inbox::behavior_type remote_name_server(server_pointer self, const line_maker& line,
                                               credentials who, const route_listener& routes) {
  make_safe(self);
  self->state.calls.emplace(std::move(who));
  self->state.line = line(caf::actor_cast<line_end>(caf::actor_cast<caf::actor>(self)));
  self->monitor(self->state.line);
  self->set_down_handler([=](caf::down_msg& down) { self->quit(std::move(down.reason)); });
  return {
    [](const register_broker&) -> caf::result<broker_registered> {
      return make_error(errc::not_supported, "brokers use the native link");
    },
    [](const unregister_broker&) {},
    [=](const get_topic_route& query) {
      return ask_server<topic_route>(
        self,
        {request_code::get_topic_route,
         {{"topic", query.topic.value}, {"acceptStandardJsonOnly", "true"}}},
        [=](const command& answer) {
          auto route = remoting::read_route(answer.body, query.topic);
          if (route) self->send(routes, route_polled{*route});
          return route;
        });
    },
    [](const subscribe_routes&) {},
    [=](const describe_topics& query) {
      return ask_server<topic_overview>(
        self, {request_code::get_all_topics},
        [=](const command& answer) -> caf::expected<topic_overview> {
          topic_overview all;
          for (const auto& topic : remoting::read_topics(answer.body))
            if (matches(topic.value, query.pattern)) all.topics.push_back({topic});
          return all;
        });
    },
    [=](const get_cluster_info&) {
      return ask_server<cluster_info>(
        self, {request_code::get_cluster_info},
        [](const command& answer) { return remoting::read_cluster(answer.body); });
    },
    [=](const frames_received& news) {
      if (!self->state.calls->take(news, [](const command&) {})) self->quit();
    },
  };
}

} // namespace

name_server_handle spawn_remote_name_server(caf::actor_system& system, const line_maker& line,
                                            credentials who, const route_listener& routes) {
  return caf::actor_cast<name_server_handle>(
    system.spawn(remote_name_server, line, std::move(who), routes));
}

} // namespace cafmq::remote

#include "actors/gateway/remoting/controller_session_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/gateway/broker_port_actor.hpp"
#include "actors/gateway/remoting/delegated_authorization_actor.hpp"
#include "actors/gateway/remoting/session_input.hpp"
#include "actors/gateway/remoting/session_output.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/remoting/controller_bodies.hpp"
#include "messages/remoting/refusal.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

namespace controller_session {

namespace {

using remoting::answer_slip;
using remoting::controller_code;

constexpr std::chrono::seconds request_limit{5};

struct state {
  static inline const char* name = "controller_session";

  controller_session_parts parts;
  session_output output;
};

using pointer = client_session::stateful_pointer<state>;

void reply(pointer self, const answer_slip& to, const remoting::answer& what,
           std::string_view body = {}) {
  self->state.output.answer(to, what, body);
  self->send(self->state.parts.client, self->state.output.take());
}

auto refusal_of(pointer self, const answer_slip& to) {
  return [=](const caf::error& why) { reply(self, to, remoting::refusal_response(why)); };
}

template <class Request>
auto ask(pointer self, Request request) {
  return make_request(self, self->state.parts.controller, request_limit, std::move(request));
}

void show_metadata(pointer self, const answer_slip& to) {
  const auto show = [=](const controller_status& status, controller_set set) {
    for (auto& one : set.members)
      if (one.address.empty()) one.address = self->state.parts.address;
    const auto fields = remoting::metadata_fields(status, set);
    fields ? reply(self, to, {{}, {}, *fields}) : refusal_of(self, to)(fields.error());
  };
  ask(self, get_controller_status{})
    .then(
      [=](const controller_status& status) {
        ask(self, get_controller_set{})
          .then([=](const controller_set& set) { show(status, set); }, refusal_of(self, to));
      },
      refusal_of(self, to));
}

void show_sync_state(pointer self, const remoting::command& request, const answer_slip& to) {
  const auto names = remoting::read_broker_names(request.body);
  if (!names) return refusal_of(self, to)(names.error());
  ask(self, list_replicas{})
    .then(
      [=](const replica_listing& all) {
        reply(self, to, {}, remoting::sync_state_body(all, *names));
      },
      refusal_of(self, to));
}

void promote(pointer self, const answer_slip& to, const audit::origin& from,
             const promote_member& requested_change, const std::string& body) {
  const auto entry = std::make_shared<audit::pending_change>(from, change_text(requested_change));
  ask(self, requested_change)
    .then(
      [=](const reign& elected) {
        entry->finish({});
        reply(self, to, {{}, {}, remoting::election_fields(elected)}, body);
      },
      [=](const caf::error& why) {
        entry->finish(why);
        refusal_of(self, to)(why);
      });
}

/// It is a planned switchover, which needs the master anyway.
void elect(pointer self, const remoting::command& request, const answer_slip& to) {
  remoting::request_fields fields{request};
  const promote_member requested_change{{std::string{fields.text("brokerName")}},
                                        fields.number("brokerId")};
  const std::string cluster{fields.text_or("clusterName", {})};
  const auto refuse = refusal_of(self, to);
  if (fields.problem()) return refuse(fields.problem());
  const delegated_authorization check{request, self->state.parts.place, {}};
  const auto ask_master = [=](const broker_replicas& broker) {
    const auto go_on = [=](const audit::origin& from) {
      promote(self, to, from, requested_change, remoting::member_group_body(cluster, broker));
    };
    make_request(self, self->state.parts.connector, request_limit,
                 connect_broker{broker.reign.address})
      .then([=](const broker_link& link) { check.ask(self, {link.handle}, go_on, refuse); },
            refuse);
  };
  ask(self, list_replicas{})
    .then(
      [=](const replica_listing& all) {
        for (const auto& one : all.brokers)
          if (one.reign.broker == requested_change.broker) return ask_master(one);
        refuse(
          make_error(errc::broker_not_exist, "the controllers do not know broker "
                                               + audit::bounded(requested_change.broker.value)));
      },
      refuse);
}

void serve(pointer self, const remoting::command& request, const answer_slip& to) {
  switch (static_cast<controller_code>(request.code)) {
    case controller_code::get_metadata: return show_metadata(self, to);
    case controller_code::get_sync_state: return show_sync_state(self, request, to);
    case controller_code::elect_master: return elect(self, request, to);
    default:
      reply(self, to,
            {remoting::response_code::request_code_not_supported,
             "request type " + std::to_string(request.code) + " is not supported by a controller"});
  }
}

client_session::behavior_type session_actor(pointer self, controller_session_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  self->monitor(parts.client);
  self->state.parts = std::move(parts);
  return {[=](const client_input& input) {
    if (!read_requests(
          input, [=](const remoting::command&, const answer_slip& to) { reply(self, to, {}); },
          [=](const remoting::command& request, const answer_slip& to) {
            serve(self, request, to);
          }))
      self->quit();
  }};
}

} // namespace

} // namespace controller_session

client_session spawn_controller_session(caf::actor_system& system, controller_session_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, controller_session::session_actor, std::move(parts));
}

} // namespace cafmq::gateway

#include "actors/gateway/remoting/name_server_session_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "actors/gateway/remoting/session_input.hpp"
#include "actors/gateway/remoting/session_output.hpp"
#include "actors/gateway/session_facts.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/security/keeper_requests.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/broker_lookup.hpp"
#include "messages/message_carrier.hpp"
#include "messages/names.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::gateway {

/// A reminder to itself: answers wait.
struct send_routes {};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::send_routes)

namespace cafmq::gateway {

namespace {

using remoting::answer_slip;
using remoting::command;
using remoting::request_code;
using remoting::response_code;

struct route_session_state {
  static inline const char* name = "name_server_session";

  name_server_session_parts parts;
  session_output output;
};

using inbox = extended_handle<client_session, void(send_routes)>;
using pointer = inbox::stateful_pointer<route_session_state>;

void reply(pointer self, const answer_slip& to, const remoting::answer& what,
           std::string_view body = {}) {
  if (self->state.output.answer(to, what, body)) self->send(self, send_routes{});
}

/// Asks the name server; `body_of` writes its reply.
template <class Reply, class Request, class BodyOf>
void ask(pointer self, const answer_slip& to, Request request, BodyOf body_of) {
  make_request(self, self->state.parts.name_server, caf::infinite, std::move(request))
    .then([=](const Reply& found) { reply(self, to, {}, body_of(found)); },
          [=](const caf::error& why) {
            reply(self, to, {remoting::code_of(code_of(why)), sentence(why)});
          });
}

/// The retry topic of a group is made when its first member comes, which asks for the route before
/// that. An answer that there is none would hold up what it fails with for half a minute.
void find_route(pointer self, const answer_slip& to, const get_topic_route& query) {
  make_request(self, self->state.parts.name_server, caf::infinite, query)
    .then([=](const topic_route& found) { reply(self, to, {}, remoting::route_body(found)); },
          [=](const caf::error& why) {
            if (cafmq::code_of(why) == errc::topic_not_exist && is_retry_topic(query.topic))
              return ask<cluster_info>(self, to, get_cluster_info{}, [](const cluster_info& all) {
                topic_route route;
                route.brokers = all.brokers;
                for (const auto& broker : all.brokers)
                  route.queues.push_back({broker.broker, 1, 1, permission::read_write});
                return remoting::route_body(route);
              });
            reply(self, to, {remoting::code_of(cafmq::code_of(why)), sentence(why)});
          });
}

// -- changes ----------------------------------------------------------------------------------

using on_permitted = std::function<void(const audit::origin&)>;

/// What the brokers have said about a request.
struct broker_verdicts {
  std::optional<std::string> user; ///< one has permitted it
  caf::error refusal;              ///< one has refused it, or could not be asked
};

void ask_for_verdict(pointer self, const broker_handle& broker, const access_request& check,
                     const std::shared_ptr<broker_verdicts>& verdicts, const countdown& open) {
  constexpr std::chrono::seconds limit{2};
  make_request(self, broker, limit, check)
    .then(
      [=](const access_answer& said) {
        if (said.code == 0)
          verdicts->user = said.remark;
        else if (said.code == static_cast<std::int32_t>(response_code::no_permission))
          verdicts->refusal = make_error(errc::no_permission, said.remark);
        else
          verdicts->refusal = make_error(
            errc::no_permission, "the broker's version cannot check users for a name server");
        open.finish();
      },
      [=](const caf::error& why) {
        if (code_of(why) != errc::no_permission && !verdicts->refusal) // else it has no users
          verdicts->refusal = make_error(errc::service_not_available,
                                         "no broker has checked the user: " + sentence(why));
        open.finish();
      });
}

/// A name server has no users, so the brokers that a change concerns decide. Where none has users,
/// only trusted peers may change something. `topic` is as in `signature_check`.
void when_permitted(pointer self, const command& request, const answer_slip& to,
                    const broker_name& broker, const topic_name& topic, const on_permitted& go_on) {
  const auto& place = self->state.parts.place;
  const auto address = address_of_client(place.address, place.host);
  const audit::origin claimed{std::string{credentials_of(request, address).user}, address.text(),
                              place.port};
  const auto check = signature_check(request, claimed, topic);
  const auto verdicts = std::make_shared<broker_verdicts>();
  const auto decide = [=](const caf::error& failure) {
    if (verdicts->user) return go_on({*verdicts->user, claimed.host, claimed.port});
    auto why = failure ? failure : verdicts->refusal;
    if (!why && self->state.parts.place.is_trusted) return go_on({{}, claimed.host, claimed.port});
    if (!why) why = untrusted_change();
    audit::refusal(self->clock().now(), claimed, why);
    reply(self, to, {remoting::code_of(code_of(why)), sentence(why)});
  };
  make_request(self, caf::actor_cast<broker_lookup_handle>(self->state.parts.name_server),
               caf::infinite, find_responsible_brokers{broker})
    .then(
      [=](const responsible_brokers& found) {
        const countdown open{found.brokers.size(), decide};
        for (const auto& one : found.brokers)
          ask_for_verdict(self, one, check, verdicts, open);
      },
      decide);
}

/// Both directions of mqadmin's wipeWritePerm and addWritePerm.
void change_writers(pointer self, const command& request, const answer_slip& to, bool may_write) {
  remoting::request_fields fields{request};
  const admit_writers wish{{std::string{fields.text("brokerName")}}, may_write};
  if (fields.problem())
    return reply(self, to, {response_code::system_error, sentence(fields.problem())});
  when_permitted(self, request, to, wish.broker, {}, [=](const audit::origin& from) {
    audit::change(from, change_text(wish), "done"); // the name server refuses none
    make_request(self, caf::actor_cast<name_server_desk>(self->state.parts.name_server),
                 caf::infinite, wish)
      .then(
        [=](const writers_admitted& done) {
          const auto* const name = may_write ? "addTopicCount" : "wipeTopicCount";
          reply(self, to, {{}, {}, {{name, std::to_string(done.topics)}}});
        },
        [=](const caf::error& why) {
          reply(self, to, {remoting::code_of(code_of(why)), sentence(why)});
        });
  });
}

/// Tools send these after they have deleted a topic at its brokers, which have told the name server
/// already. It keeps no key-value configuration.
void confirm_deletion(pointer self, const command& request, const answer_slip& to,
                      std::string_view topic_field) {
  const topic_name topic{std::string{remoting::request_fields{request}.text_or(topic_field, {})}};
  when_permitted(self, request, to, {}, topic, [=](const audit::origin&) { reply(self, to, {}); });
}

// -- messages of the native protocol ------------------------------------------------------------

template <class Request>
void serve_native(pointer self, const command& request, const answer_slip& to) {
  const auto message = remoting::decode_native<Request>(request.body);
  if (!message) return reply(self, to, remoting::native_failure(message.error()));
  if constexpr (std::is_same_v<Request, unregister_broker>) {
    when_permitted(self, request, to, message->broker, {}, [=](const audit::origin& from) {
      audit::change(from, change_text(*message), audit::requested);
      self->send(self->state.parts.name_server, *message);
      reply(self, to, {});
    });
  } else {
    using reply_type = reply_to<name_server_handle, Request>;
    ask<reply_type>(self, to, *message,
                    [](const reply_type& found) { return remoting::encode_native(found); });
  }
}

void take_native(pointer self, const command& request, const answer_slip& to) {
  using remoting::native_type;
  const auto type = remoting::request_fields{request}.text_or(remoting::native_type_field, {});
  if (type == native_type<get_cluster_info>)
    return serve_native<get_cluster_info>(self, request, to);
  if (type == native_type<describe_topics>) return serve_native<describe_topics>(self, request, to);
  if (type == native_type<unregister_broker>)
    return serve_native<unregister_broker>(self, request, to);
  reply(
    self, to,
    remoting::native_failure(make_error(
      errc::not_supported, "this name server serves that operation only over the native link")));
}

void serve(pointer self, const command& request, const answer_slip& to) {
  switch (static_cast<request_code>(request.code)) {
    case request_code::get_topic_route: {
      remoting::request_fields fields{request};
      get_topic_route query{{std::string{fields.text("topic")}}};
      if (fields.problem())
        return reply(self, to, {response_code::system_error, sentence(fields.problem())});
      return find_route(self, to, query);
    }
    case request_code::get_cluster_info:
      return ask<cluster_info>(self, to, get_cluster_info{}, remoting::cluster_body);
    case request_code::get_system_names:
      return ask<cluster_info>(self, to, get_cluster_info{}, remoting::system_names_body);
    case request_code::close_to_writers: return change_writers(self, request, to, false);
    case request_code::open_to_writers: return change_writers(self, request, to, true);
    case request_code::get_all_topics:
      return ask<topic_overview>(self, to, describe_topics{}, [](const topic_overview& all) {
        std::vector<topic_name> topics;
        for (const auto& topic : all.topics)
          topics.push_back(topic.topic);
        return remoting::topics_body(topics);
      });
    case request_code::delete_topic_in_name_server:
      return confirm_deletion(self, request, to, "topic");
    case request_code::delete_kv_config: return confirm_deletion(self, request, to, "key");
    case request_code::native_request: return take_native(self, request, to);
    case request_code::get_kv_config:
      return reply(self, to, {response_code::query_not_found, "there is no such key"});
    default: break;
  }
  reply(self, to,
        {response_code::request_code_not_supported,
         "request type " + std::to_string(request.code) + " is not supported"});
}

void take_input(pointer self, const client_input& input) {
  const bool is_readable = read_requests(
    input, [=](const command&, const answer_slip& to) { reply(self, to, {}); },
    [=](const command& request, const answer_slip& to) { serve(self, request, to); });
  if (!is_readable) self->quit();
}

inbox::behavior_type name_server_session(pointer self, name_server_session_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  self->monitor(parts.client);
  self->state.parts = std::move(parts);
  return {
    [=](const client_input& input) { take_input(self, input); },
    [=](send_routes) { self->send(self->state.parts.client, self->state.output.take()); },
  };
}

} // namespace

client_session spawn_name_server_session(caf::actor_system& system,
                                         name_server_session_parts parts) {
  auto* home = parts.home;
  return caf::actor_cast<client_session>(
    spawn_in(home, system, name_server_session, std::move(parts)));
}

} // namespace cafmq::gateway

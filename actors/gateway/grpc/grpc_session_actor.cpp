#include "actors/gateway/grpc/grpc_session_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/topic_configs.hpp"

namespace cafmq::gateway::grpc {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view method_prefix = "/apache.rocketmq.v2.MessagingService/";
constexpr std::string_view telemetry_method = "Telemetry";
/// They are repeated for each queue of a route.
constexpr std::size_t endpoints_bytes_max = 2'048;
constexpr int endpoints_max = 64;
/// What a call takes in memory, about. Apart from message bodies, a parsed request is many times
/// its size.
constexpr std::size_t call_overhead_bytes = 1'024;
constexpr std::size_t parsed_bytes_factor = 16;
constexpr std::uint32_t expired_sends_max = 64; // more in a `reset_period` mean overload
constexpr std::size_t kept_entry_bytes = 256;
constexpr std::chrono::milliseconds call_limit = 60s;
/// Within it the SDKs wait for their settings, although the stream has no such deadline.
constexpr std::chrono::milliseconds settings_limit = 3s;
constexpr std::chrono::seconds route_poll_interval = 30s;

// -- routes ---------------------------------------------------------------------------------------

verdict check_route_query(const pb::Resource& topic, const pb::Endpoints& endpoints) {
  if (endpoints.addresses().empty() || endpoints.addresses_size() > endpoints_max
      || endpoints.ByteSizeLong() > endpoints_bytes_max)
    return {pb::ILLEGAL_ACCESS_POINT, "the request must name the client's endpoints, in at most "
                                        + std::to_string(endpoints_bytes_max) + " bytes and "
                                        + std::to_string(endpoints_max) + " addresses"};
  return check_topic(topic);
}

template <class Write>
void respond_with_route(pointer self, const call& to, const topic_name& topic, Write response_of) {
  self->state.relay->find_route(
    topic,
    [=, response_of = std::move(response_of)](const topic_route& route) {
      if (unsent_bytes(self, to.stream) > unsent_bytes_max / 4)
        return respond(self, to, {pb::TOO_MANY_REQUESTS, "earlier responses are still unread"});
      respond(self, to, response_of(route));
    },
    [=](const caf::error& why) { respond(self, to, verdict_of(why)); });
}

void take_route_query(pointer self, const call& to, pb::QueryRouteRequest& request) {
  if (const auto found = check_route_query(request.topic(), request.endpoints()); !found.is_ok())
    return respond(self, to, found);
  const topic_name topic{request.topic().name()};
  auto wanted = request_for(self, to, topic, replica_use::reader);
  wanted.run = [=, endpoints = request.endpoints()](const relay_attempt& attempt) {
    const auto answer = [=](const topic_configs& found) {
      if (!attempt.succeed()) return;
      const auto type = found.topics.empty() ? message_type::any : type_of(found.topics.front());
      respond_with_route(self, to, topic, [=](const topic_route& route) {
        return route_response(route, type, endpoints);
      });
    };
    attempt.port().request(attempt.who(), get_topic_configs{topic}, answer, attempt);
  };
  self->state.relay->submit(std::move(wanted));
}

void take_assignment_query(pointer self, const call& to, pb::QueryAssignmentRequest& request) {
  for (const auto& found :
       {check_route_query(request.topic(), request.endpoints()), check_group(request.group())})
    if (!found.is_ok()) return respond(self, to, found);
  const query_assignment query{{request.group().name()}, {request.topic().name()}};
  auto wanted = request_for(self, to, query.topic, replica_use::reader);
  wanted.run = [=, endpoints = request.endpoints()](const relay_attempt& attempt) {
    if (const auto why = attempt.port().authorize(attempt.who(), query)) return attempt(why);
    if (!attempt.succeed()) return;
    respond_with_route(self, to, query.topic, [=](const topic_route& route) {
      return assignment_response(route, endpoints);
    });
  };
  self->state.relay->submit(std::move(wanted));
}

// -- calls ----------------------------------------------------------------------------------------

template <class Request, void (*Serve)(pointer, const call&, Request&)>
void parse_and(pointer self, const call& to, const std::string& bytes) {
  if (!is_cheap_to_parse(bytes, std::is_same_v<Request, pb::SendMessageRequest>))
    return finish(self, to.stream, call_status::resource_exhausted,
                  "the request has too many bytes besides message bodies; the limit is 1 MiB in a "
                  "send of up to 1024 messages, and 256 KiB in other calls");
  on_stack<Request> request;
  if (!request->ParseFromString(bytes))
    return finish(self, to.stream, call_status::internal, "the request is not valid protobuf");
  Serve(self, to, *request);
}

/// Early SDKs, such as Java's 5.0.3, name their waiting time only in the settings.
void complete_receive(pointer self, const call& to, pb::ReceiveMessageRequest& request) {
  if (!request.has_long_polling_timeout())
    if (const auto* known = find_member(self, key_of(to, {request.group().name()}));
        known != nullptr && known->polling)
      write(*request.mutable_long_polling_timeout(), *known->polling);
  take_receive(self, to, request);
}

struct method {
  std::string_view name;
  void (*serve)(pointer, const call&, const std::string&);
  bool needs_owner = true; ///< it uses the state of its client
};

constexpr method methods[] = {
  {"SendMessage", parse_and<pb::SendMessageRequest, take_send>, false},
  {"AckMessage", parse_and<pb::AckMessageRequest, take_ack>},
  {"ReceiveMessage", parse_and<pb::ReceiveMessageRequest, complete_receive>},
  {"ChangeInvisibleDuration", parse_and<pb::ChangeInvisibleDurationRequest, take_change>},
  {"ForwardMessageToDeadLetterQueue",
   parse_and<pb::ForwardMessageToDeadLetterQueueRequest, take_dead_letter>},
  {"EndTransaction", parse_and<pb::EndTransactionRequest, take_decision>, false},
  {"RecallMessage", parse_and<pb::RecallMessageRequest, take_recall>, false},
  {"QueryRoute", parse_and<pb::QueryRouteRequest, take_route_query>, false},
  {"QueryAssignment", parse_and<pb::QueryAssignmentRequest, take_assignment_query>, false},
  {telemetry_method, parse_and<pb::TelemetryCommand, take_telemetry>},
  {"Heartbeat", [](pointer self, const call& to, const std::string&) { take_heartbeat(self, to); }},
  {"NotifyClientTermination",
   [](pointer self, const call& to, const std::string&) { take_farewell(self, to); }},
  {"SyncLiteSubscription", parse_and<pb::SyncLiteSubscriptionRequest, take_lite_sync>},
};

const method* find_method(std::string_view path) {
  if (!path.starts_with(method_prefix)) return nullptr;
  const auto* found = std::ranges::find(methods, path.substr(method_prefix.size()), &method::name);
  return found == std::end(methods) ? nullptr : found;
}

/// Early enough for the client to learn why its call has failed.
time_point deadline_of(std::chrono::milliseconds timeout, time_point now) {
  return now + timeout - std::min<std::chrono::milliseconds>(timeout / 10, 100ms);
}

/// False: the session has ended.
bool serve_calls_in(pointer self, std::string_view bytes, time_point now) {
  auto& session = self->state;
  static const auto send_path = std::string{method_prefix} + "SendMessage";
  const bool resets_sends = session.admission.is_short_of_cpu(now)
                            && session.admission.is_saturated(now)
                            && grpc_traits_of(session.transport.sender()).backs_off_after_reset;
  const auto expired = std::max(session.transport.expired_sends(), expired_sends_max);
  auto events =
    session.transport.receive(bytes, now, resets_sends ? send_path : std::string_view{});
  // Calls beyond `streams_max` wait in the client, which shows only when their deadlines expire.
  if (session.transport.expired_sends() > expired)
    session.admission.note_input(now, session.parts->place.send_timeout);
  for (const auto stream : session.transport.take_cancelled())
    cancel(self, stream);
  if (!events.empty() && !count_memory(self)) return false;
  for (auto& event : events)
    serve(self, std::move(event));
  return true;
}

void take_input(pointer self, const client_input& input) {
  auto& session = self->state;
  if (session.is_closed) { // it can still own a client of other connections
    if (input.is_stopping) begin_stopping(self);
    return;
  }
  session.unsettled_bytes += input.frames.size();
  const auto now = self->clock().now();
  session.admission.note_input(now, input.backlog);
  // In slices, so that few sends are parsed after the last that is admitted, and each refused call
  // reuses the memory of the one before.
  const std::string_view bytes{input.frames.data(), input.frames.size()};
  const auto slice = session.admission.is_on() ? std::size_t{4} * 1024 : bytes.size();
  for (std::size_t at = 0; at < bytes.size(); at += slice)
    if (!serve_calls_in(self, bytes.substr(at, slice), now)) return;
  if (!count_memory(self)) return;
  if (input.is_stopping) begin_stopping(self);
  session.relay->flush();
  send_soon(self);
}

void keep_up(pointer self) {
  if (++self->state.upkeeps % (route_poll_interval / upkeep_interval) == 0)
    self->state.relay->poll_routes();
  forget_silent_members(self);
  auto& session = self->state;
  session.kept_bytes = 0;
  for (auto& [key, known] : session.members) {
    if (!known.connections.empty()) renew_messages(self, key, known); // else at its next heartbeat
    session.kept_bytes += (known.renewals.size() + known.lite_topics.size()) * kept_entry_bytes;
  }
  for (auto& [stream, one] : session.incoming)
    one.written_bytes = 0;
  if (count_memory(self)) end_if_unused(self);
  self->delayed_anon_send(self, upkeep_interval, upkeep_due{});
}

session_inbox::behavior_type session_actor(pointer self, session_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg& down) {
    if (down.source == self->state.parts->client.address()) return close_connection(self);
    if (down.source == self->state.parts->name_server.address()) return end_session(self);
    if (self->state.owners.erase(down.source) > 0) return take_owner_down(self, down.source);
    self->state.relay->take_down(down.source);
  });
  self->monitor(parts.client);
  self->send(parts.name_server, watch_readiness{});
  session_facts client;
  client.client_address = parts.place.address;
  client.client_port = parts.place.port;
  client.client_host = parts.place.host;
  client.is_trusted = parts.place.is_trusted;
  self->state.relay.emplace(
    self, relay_parts{parts.name_server, std::move(client), parts.users, parts.monitors,
                      [=](const topic_name& topic) { join_again(self, topic); }, parts.transport,
                      parts.place.memory});
  self->state.memory = memory_lease{parts.place.memory};
  self->state.admission = send_admission{parts.place.send_timeout};
  self->state.parts.emplace(std::move(parts));
  self->delayed_anon_send(self, upkeep_interval, upkeep_due{});
  return {
    [=](const client_input& input) { take_input(self, input); },
    [=](output_due) { send_output(self); },
    [=](upkeep_due) { keep_up(self); },
    [=](const settings_due& due) { repeat_settings(self, due); },
    [=](receives_due) { end_receives(self); },
    [=](relay_due) { self->state.relay->wake(); },
    [=](const topic_route_changed& notification) {
      self->state.relay->take_route(notification.route);
    },
    [=](const readiness_changed& notification) { take_readiness(self, notification); },
    [=](const member_replaced& notification) { note_replacement(self, notification); },
    [=](const check_transactions& check) { pass_check(self, check); },
    [=](const forwarded_call& what) { take_forwarded(self, what); },
    [=](const forwarded_output& what) { take_forwarded(self, what); },
    [=](const forwarded_cancel& what) { take_forwarded(self, what); },
    [=](const forwarded_half& what) {
      ensure_producer(self, {0, what.from, {}}, what.user, what.topic, true);
    },
    [=](const forwarder_closed& what) {
      forget_connection(self, self->current_sender()->id(), what.is_broken);
    },
    // Members that pop have no queues or offsets, and gRPC has no request and reply.
    [](const queue_assignment&) {},
    [](const commit_wanted&) {},
    [](const take_reply&) {},
  };
}

} // namespace

bool is_telemetry(const call_headers& headers) { return headers.path.ends_with(telemetry_method); }
bool is_receive(const call_headers& headers) { return headers.path.ends_with("/ReceiveMessage"); }

void serve(pointer self, call_event event, std::shared_ptr<memory_lease> memory) {
  auto& session = self->state;
  const auto& headers = *event.headers;
  const auto stream = event.stream;
  if (!is_open(self, stream) || session.open_calls.contains(stream)) return;
  if (is_health_call(headers)) return take_health_call(self, event);
  session.has_client_calls = true;
  if (session.obstacle && !session.obstacle->empty()) {
    finish(self, stream, call_status::unavailable, *session.obstacle);
    return release_client(self);
  }
  const auto* found = find_method(headers.path);
  if (found == nullptr)
    return finish(self, stream, call_status::unimplemented,
                  "method " + headers.path + " is not supported");
  const bool is_stream = is_telemetry(headers);
  if (event.is_end && is_stream) return finish(self, stream);
  if (event.is_end) return finish(self, stream, call_status::internal, "the call has no request");
  const auto timeout =
    is_stream ? settings_limit : std::min(headers.timeout.value_or(call_limit), call_limit);
  call to{stream, session.callers.of(event.headers), deadline_of(timeout, self->clock().now()),
          std::move(memory)};
  if (!is_stream && stream > 0)
    session.open_bytes += session.open_calls[stream] = event.message.size();
  if (!session.parts->refusal.empty())
    return respond(self, to, {pb::UNAUTHORIZED, session.parts->refusal});
  if (headers.client.empty() || headers.client.size() > client_id_bytes_max)
    return respond(self, to,
                   {pb::CLIENT_ID_REQUIRED, "the header x-mq-client-id needs 1 to "
                                              + std::to_string(client_id_bytes_max) + " bytes"});
  if (headers.has_namespace) return respond(self, to, namespace_refusal());
  if (!to.memory) {
    to.memory = std::make_shared<memory_lease>(session.parts->place.memory);
    const bool grows = found->needs_owner && is_cheap_to_parse(event.message, false);
    if (!to.memory->resize(call_overhead_bytes + headers.authorization.size()
                           + headers.date_time.size()
                           + (grows ? parsed_bytes_factor * event.message.size() : 0)))
      return; // the connection is being closed
  }
  if (!found->needs_owner) return found->serve(self, to, event.message);
  to.request = std::make_shared<const call_event>(std::move(event));
  if (!forward_to_owner(self, to)) found->serve(self, to, to.request->message);
}

void respond(pointer self, const call& to, const google::protobuf::MessageLite& response) {
  write_to(self, to.stream, response);
  finish(self, to.stream);
}

void respond(pointer self, const call& to, const verdict& status) {
  pb::StatusResponse response;
  write(*response.mutable_status(), status);
  respond(self, to, response);
}

relay_request request_for(pointer self, const call& to, topic_name topic, replica_use use,
                          broker_name broker) {
  relay_request result{to.from, std::move(topic), use, to.deadline};
  result.choose = [self, name = std::move(broker)](const topic_route& route) {
    return message_queue{route.topic,
                         name.value.empty() ? broker_in_turn(route, self->state.broker_turn++)
                                            : name,
                         {}};
  };
  result.failed = [=](const caf::error& why) { respond(self, to, verdict_of(why)); };
  return result;
}

std::vector<std::string_view> served_methods() {
  std::vector<std::string_view> result;
  for (const auto& one : methods)
    result.push_back(one.name);
  return result;
}

client_session spawn_session(caf::actor_system& system, session_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, session_actor, std::move(parts));
}

} // namespace cafmq::gateway::grpc

#include <cassert>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"

// gRPC's health checking protocol (grpc/doc/health-checking.md), and what a session does when its
// name server stops or cannot serve.

namespace cafmq::gateway::grpc {

namespace {

constexpr std::string_view health_check = "/grpc.health.v1.Health/Check";
constexpr std::string_view health_watch = "/grpc.health.v1.Health/Watch";
constexpr std::string_view messaging_name = "apache.rocketmq.v2.MessagingService";
/// The only field of both messages has the number 1: a string in the request, else an enum.
constexpr std::uint8_t name_tag = 0x0A, status_tag = 0x08;

/// The service that a HealthCheckRequest names; nullopt: it is not valid protobuf.
std::optional<std::string> service_in(const std::string& request) {
  using format = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input{
    reinterpret_cast<const std::uint8_t*>(request.data()), static_cast<int>(request.size())};
  std::string result;
  while (const auto tag = input.ReadTag())
    if (tag == name_tag ? !format::ReadString(&input, &result) : !format::SkipField(&input, tag))
      return std::nullopt;
  if (!input.ConsumedEntireMessage()) return std::nullopt;
  return result;
}

health_status status_for(const session_state& session, const health_call& asked) {
  if (!asked.is_known) return health_status::unknown_service;
  if (session.is_stopping) return health_status::not_serving;
  if (!session.obstacle) return health_status::none;
  return session.obstacle->empty() ? health_status::serving : health_status::not_serving;
}

/// Writes each change. A watch stays open until the server stops.
void report_health(pointer self) {
  auto& session = self->state;
  for (auto& [stream, asked] : session.health_calls) {
    const auto status = status_for(session, asked);
    if (std::exchange(asked.reported, status) != status)
      if (auto* room = session.transport.add_message(stream, 2)) {
        room[0] = status_tag;
        room[1] = static_cast<std::uint8_t>(status);
        send_soon(self);
      }
    if (status != health_status::none && (!asked.is_watch || session.is_stopping))
      finish(self, stream);
  }
  std::erase_if(session.health_calls, [&](const auto& one) { return !is_open(self, one.first); });
}

/// Sends GOAWAY, and ends the streams that would stay open.
void wind_down(pointer self, const std::string& reason) {
  auto& session = self->state;
  session.is_stopping = true;
  session.transport.stop_accepting();
  report_health(self);
  for (const auto& [key, known] : session.members)
    finish(self, known.telemetry, call_status::unavailable, reason);
  for (const auto& [stream, one] : std::map{session.outgoing})
    if (one.is_telemetry) finish(self, stream, call_status::unavailable, reason);
  send_soon(self);
}

} // namespace

bool is_health_call(const call_headers& headers) {
  return headers.path == health_check || headers.path == health_watch;
}

/// Load balancers ask without a client id or a user.
void take_health_call(pointer self, const call_event& event) {
  auto& calls = self->state.health_calls;
  if (calls.contains(event.stream)) return;
  if (event.is_end)
    return finish(self, event.stream, call_status::internal, "the call has no request");
  const auto name = service_in(event.message);
  if (!name)
    return finish(self, event.stream, call_status::internal, "the request is not valid protobuf");
  const health_call asked{event.headers->path == health_watch,
                          name->empty() || *name == messaging_name};
  if (!asked.is_known && !asked.is_watch)
    return finish(self, event.stream, call_status::not_found, "the service is unknown");
  calls.emplace(event.stream, asked);
  report_health(self);
}

/// A client closes its connection when its receives have ended, and the server may then exit. A
/// message that a pop had taken meanwhile would reach nobody, and stay invisible. So a receive ends
/// with the response to its pop.
void begin_stopping(pointer self) {
  constexpr std::chrono::milliseconds last_pops_wait{500};
  auto& session = self->state;
  if (!session.is_closed) wind_down(self, "the server is stopping");
  if (std::exchange(session.has_ended_pops, true) || session.receives.empty()) return;
  self->delayed_anon_send(self, last_pops_wait, receives_due{});
  // An owner without a connection does not hear of the stop otherwise.
  for (const auto& [stream, one] : session.outgoing)
    if (session.receives.contains(stream)) self->send(one.owner, client_input{{}, {}, true});
  for (const auto& [key, known] : session.members) {
    if (key.is_producer()) continue;
    std::vector<topic_name> topics;
    topics.reserve(known.topics.size());
    for (const auto& one : known.topics)
      topics.push_back(one.first);
    const auto step = [last = reclaim_popped{key.group, key.client, {}, {}, true}](
                        const relay_attempt& attempt, const on_error& ended) {
      attempt.port().request(
        attempt.who(), last,
        [=](const popped_settled&) {
          if (attempt.succeed()) ended({});
        },
        attempt);
    };
    at_all_brokers(self, own_call(self, known), replica_use::reader, topics, step,
                   [](const caf::error&) {});
  }
}

void take_readiness(pointer self, const readiness_changed& notification) {
  auto& session = self->state;
  session.obstacle = notification.obstacle;
  report_health(self);
  if (!notification.obstacle.empty() && session.has_client_calls) release_client(self);
}

/// Open calls would wait for a master until their deadlines.
void release_client(pointer self) {
  assert(self->state.obstacle && !self->state.obstacle->empty());
  auto& session = self->state;
  const auto reason = *session.obstacle;
  wind_down(self, reason);
  end_receives(self);
  // They will settle at another proxy. If they came back, a renewal could hide a message for hours.
  for (auto& [key, known] : session.members) {
    known.renewals.clear();
    known.reclaimed.clear();
  }
  for (const auto stream : session.transport.open_streams())
    finish(self, stream, call_status::unavailable, reason);
}

} // namespace cafmq::gateway::grpc

#include "runtime/testing/scenario/sdk/grpc_channel.hpp"

#include <utility>

#include "actors/gateway/grpc/call_headers.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/scenario/story_message.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"

namespace cafmq::scenario::sdk {

namespace {

constexpr std::chrono::seconds grpc_heartbeat_interval{10};
constexpr const char* telemetry = "Telemetry";

bool is_about_message(const std::string& method, std::size_t responses) {
  if (method == "ReceiveMessage") return responses > 2; // besides a status and a timestamp
  return method == "SendMessage" || method == "AckMessage" || method == "ChangeInvisibleDuration";
}

void name_sdk(pb::UA& agent, const grpc_traits& row) {
  constexpr int languages = 13; // our schema names only some of them
  for (int number = 0; number < languages; ++number) {
    agent.set_language(static_cast<pb::Language>(number));
    if (gateway::grpc::software_of(agent).language == row.language) break;
  }
  const auto part = [&](int unit) { return std::to_string(row.first_version / unit % 100); };
  agent.set_version(part(10'000) + '.' + part(100) + '.' + part(1));
}

} // namespace

std::string sent_name_of(const pb::Message& received) {
  for (const auto& one : received.user_properties())
    if (one.key() == sent_as_property) return one.value();
  return message_of(received.body());
}

grpc_channel::grpc_channel(process& host, const pb::Settings& own, callback started)
    : host_(host), started_(std::move(started)) {
  *own_.mutable_settings() = own;
  for (const auto& row : grpc_clients())
    if (row.name == host_.parts.role.imitates)
      name_sdk(*own_.mutable_settings()->mutable_user_agent(), row);
  open_telemetry();
  // The server reads only the headers of a heartbeat or a termination.
  host_.every(grpc_heartbeat_interval,
              [this] { ask<pb::StatusResponse>("Heartbeat", pb::Resource{}, [](const auto&) {}); });
}

void grpc_channel::terminate(const callback& done) {
  ask<pb::StatusResponse>("NotifyClientTermination", pb::Resource{}, [=](const auto&) { done(); });
}

void grpc_channel::open_telemetry() {
  call(telemetry, own_, std::chrono::hours{24},
       [this](call_end, const auto&) { host_.after(failure_pause, [this] { open_telemetry(); }); });
}

void grpc_channel::take_settings(const std::vector<std::string>& commands) {
  pb::TelemetryCommand command;
  if (commands.empty() || !command.ParseFromString(commands.front()) || !command.has_settings())
    return;
  settings_ = command.settings();
  host_.after({}, std::exchange(started_, nullptr));
}

void grpc_channel::take_checks(open_call& stream, const std::vector<std::string>& commands) {
  for (pb::TelemetryCommand command; stream.commands_read < commands.size();)
    if (command.ParseFromString(commands[stream.commands_read++])
        && command.has_recover_orphaned_transaction_command())
      host_.after({}, [=, this] { checker_(command.recover_orphaned_transaction_command()); });
}

std::shared_ptr<grpc_channel::connection> grpc_channel::usable_connection() {
  if (current_ && current_->http.takes_calls()) return current_;
  auto made = current_ = std::make_shared<connection>();
  made->socket = host_.connect(
    simulation::grpc_address(simulation::proxy_address),
    [=, this](const std::vector<char>& bytes) { read(*made, bytes); },
    [=, this] {
      if (current_ == made) current_ = nullptr;
      for (const auto& one : std::exchange(made->calls, {}))
        one.second.done(call_end::failed, {});
    });
  return made;
}

void grpc_channel::call(const std::string& method, const request& message,
                        std::chrono::milliseconds timeout, on_end done) {
  const auto line = usable_connection();
  simulation::http2_client::header_map headers{
    {"x-mq-client-id", host_.parts.id}, {"grpc-timeout", std::to_string(timeout.count()) + "m"}};
  if (host_.parts.signs) {
    const auto time = headers["x-mq-date-time"] = std::to_string(host_.parts.clock() / 1'000);
    headers["authorization"] =
      "MQv2-HMAC-SHA1 Credential=" + std::string{simulation::application_user}
      + ", SignedHeaders=x-mq-date-time, Signature="
      + gateway::grpc::signature_of(time, simulation::application_secret);
  }
  const auto stream = line->http.start(method, simulation::framed(message.SerializeAsString()),
                                       headers, method == telemetry);
  line->calls.emplace(stream, open_call{method, std::move(done)});
  flush(*line);
  host_.after(timeout, [=, this] {
    const auto late = line->calls.extract(stream);
    if (late.empty()) return;
    line->http.cancel(stream);
    flush(*line);
    late.mapped().done(call_end::timed_out, {});
  });
}

void grpc_channel::read(connection& from, const std::vector<char>& bytes) {
  from.http.receive(bytes);
  flush(from);
  std::vector<std::int32_t> ended;
  for (auto& [stream, one] : from.calls) {
    const auto& state = from.http.calls.at(stream);
    if (started_ && one.method == telemetry) take_settings(state.messages());
    if (checker_ && one.method == telemetry) take_checks(one, state.messages());
    if (state.is_closed || state.status() >= 0) ended.push_back(stream);
  }
  for (const auto stream : ended) {
    const auto& state = from.http.calls.at(stream);
    const auto responses = state.status() == 0 ? state.messages() : std::vector<std::string>{};
    if (is_about_message(from.calls.at(stream).method, responses.size())
        && host_.loses_this_response())
      return host_.close(from.socket);
    if (!state.is_closed) from.http.cancel(stream);
    from.calls.extract(stream).mapped().done(
      responses.empty() ? call_end::failed : call_end::answered, responses);
  }
  if (from.calls.empty() && !from.http.takes_calls()) host_.close(from.socket);
}

void grpc_channel::flush(connection& to) {
  const auto bytes = to.http.take_output();
  host_.write(to.socket, {bytes.begin(), bytes.end()});
}

} // namespace cafmq::scenario::sdk

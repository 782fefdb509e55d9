#pragma once

#include "actors/gateway/grpc/wire_values.hpp"
#include "runtime/testing/scenario/sdk/sdk_process.hpp"
#include "runtime/testing/simulation/http2_client.hpp"

namespace cafmq::scenario::sdk {

namespace pb = gateway::grpc::pb;

/// The calls of one gRPC client, its telemetry stream and its heartbeats. After a lost connection
/// or a GOAWAY, the next call connects to the next name server.
class grpc_channel {
public:
  using request = google::protobuf::MessageLite;
  using on_end = std::function<void(call_end, const std::vector<std::string>& responses)>;

  /// `started` is called when a server has first answered the settings.
  grpc_channel(process& host, const pb::Settings& own, callback started);

  /// At the timeout the call is cancelled.
  void call(const std::string& method, const request& message, std::chrono::milliseconds timeout,
            on_end done);
  /// Without a response, `done` gets one with CODE_UNSPECIFIED.
  template <class Response>
  void ask(const std::string& method, const request& message,
           const std::function<void(const Response&)>& done) {
    call(method, message, request_timeout, [done](call_end, const std::vector<std::string>& all) {
      Response response;
      if (all.empty() || !response.ParseFromString(all.front())) response.Clear();
      done(response);
    });
  }
  void terminate(const callback& done);

  using on_check = std::function<void(const pb::RecoverOrphanedTransactionCommand&)>;
  void answer_checks(on_check checker) { checker_ = std::move(checker); }

  /// As the server has completed them.
  const pb::Settings& settings() const { return settings_; }

private:
  struct open_call {
    std::string method;
    on_end done;
    std::size_t commands_read = 0; ///< of a telemetry stream
  };
  struct connection {
    process::socket_id socket = 0;
    simulation::http2_client http;
    std::map<std::int32_t, open_call> calls;
  };

  std::shared_ptr<connection> usable_connection();
  void open_telemetry();
  void take_settings(const std::vector<std::string>& commands);
  void take_checks(open_call& stream, const std::vector<std::string>& commands);
  void read(connection& from, const std::vector<char>& bytes);
  void flush(connection& to);

  process& host_;
  pb::TelemetryCommand own_;
  pb::Settings settings_;
  callback started_;
  on_check checker_;
  std::shared_ptr<connection> current_;
};

/// `shop 17`.
std::string sent_name_of(const pb::Message& received);

} // namespace cafmq::scenario::sdk

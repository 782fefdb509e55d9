#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "actors/client/remoting/remote_line.hpp"
#include "messages/byte_block.hpp"
#include "messages/remoting/command.hpp"
#include "messages/remoting/native_request.hpp"

namespace cafmq::remote {

/// A request, ready to be sent.
struct call {
  remoting::request_code code{};
  remoting::command_fields fields{};
  std::string body{};
  byte_block records{}; ///< in place of `body`
};

/// A message of the native protocol; only CafMQ's servers know this request.
template <class Request>
call native_call(const Request& request) {
  return {remoting::request_code::native_request,
          remoting::native_fields(remoting::native_type<Request>),
          remoting::encode_native(request)};
}

/// Requests to a server, and who waits for their answers.
class remote_calls {
public:
  using reader = std::function<void(const remoting::command& answer)>;

  /// `proxied`: the server is a proxy, and all requests are for this broker.
  explicit remote_calls(credentials who, broker_name proxied = {})
      : who_(std::move(who)), proxied_(std::move(proxied)) {}

  /// The frame of a request. `then` gets the answer.
  frames_to_send ask(call what, reader then);
  /// Nobody waits for an answer.
  frames_to_send tell(call what);

  /// Begins the login, where one is possible. `send` takes the frames of its steps, and must be
  /// valid as long as this object. Until the login has succeeded, requests are signed.
  void log_in(const std::function<void(frames_to_send)>& send);
  bool is_logged_in() const { return is_logged_in_; }

  /// Reads what has come. The server may ask, too: `serve` gets that. False: it cannot be read.
  bool take(const frames_received& news, const reader& serve);

private:
  frames_to_send frame_of(call what, std::int32_t flag);

  credentials who_;
  broker_name proxied_; ///< until the first request has named it
  remoting::command_reader reader_;
  bool is_logged_in_ = false;
  std::int32_t last_ = 0;
  std::map<std::int32_t, reader> open_;
};

} // namespace cafmq::remote

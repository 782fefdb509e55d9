#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <functional>
#include <string>
#include <vector>

#include "messages/append_bytes.hpp"
#include "messages/byte_block.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/topic_route.hpp"

namespace cafmq::remote {

// A client of ours can speak RocketMQ's protocol: then an actor stands in its process for each name
// server and broker, and takes the same messages as they would. Neither producers nor consumers see
// a difference. What passes between such an actor and its socket stays in the process.

/// Whole frames, one behind another.
struct frames_received {
  std::vector<char> frames;
};
struct frames_to_send {
  std::vector<char> frames;
  byte_block last_body{}; ///< completes the last frame; it is copied only into the socket's buffer

  std::vector<char> joined() && {
    append_bytes(frames, last_body.view());
    return std::move(frames);
  }
};

/// An open connection. It ends when the connection does, and with whoever gets the frames.
using line_handle = typed_handle<void(frames_to_send)>;
using line_end = typed_handle<void(frames_received)>;
using line_maker = std::function<line_handle(const line_end&)>;

/// A name server has returned this route.
struct route_polled {
  topic_route route;
};
using route_listener = typed_handle<void(route_polled)>;

enum class routing : std::uint8_t {
  extended,  ///< CafMQ's name servers announce changes, and its proxies serve one broker per link
  as_apache, ///< as the official clients, for which it stands in a simulation
};

/// Who the client says it is; without a key it does not sign.
struct credentials {
  std::string access_key;
  std::string secret_key;
  bool may_log_in = false; ///< its connections have TLS, and it verifies the servers
};

} // namespace cafmq::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::route_polled)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::frames_received)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::frames_to_send)

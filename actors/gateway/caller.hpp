#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "messages/ids.hpp"

namespace cafmq::gateway {

/// How a client is connected to its proxy.
enum class client_transport : std::uint8_t {
  clear_text,
  encrypted,
  certified, ///< the proxy has verified the client's certificate
};

/// Who a request claims to come from. Unlike `credentials` it owns its parts: a proxy checks it
/// against the users of each broker that the request reaches.
struct caller {
  std::string user{};
  std::function<bool(std::string_view)> is_signed_with = [](std::string_view) { return false; };
  std::string language{}; ///< of its gRPC SDK
  client_id client{};     ///< likewise
};

} // namespace cafmq::gateway

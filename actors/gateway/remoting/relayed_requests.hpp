#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "messages/producing.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// The requests that brokers send to a proxied client. Each broker's session counts its opaques
/// from 1, so a request that expects a response gets a new one.
class relayed_requests {
public:
  struct broker_reply {
    std::uint64_t tunnel = 0;
    std::vector<char> frame{};
  };

  void append_for_client(std::vector<char>& frames, std::uint64_t tunnel,
                         const remoting::command& request);
  /// With the opaque that the broker has chosen. nullopt: the request is unknown, or too old.
  std::optional<broker_reply> take_reply(const remoting::command& reply);

private:
  struct origin {
    std::uint64_t tunnel = 0;
    std::int32_t opaque = 0;
  };

  std::map<std::int32_t, origin> open_; ///< by the opaque that the client got
  std::int32_t last_opaque_ = 0;
};

} // namespace cafmq::gateway

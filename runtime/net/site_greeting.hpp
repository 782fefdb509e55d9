#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "actors/gateway/caller.hpp"
#include "runtime/net/peer_policy.hpp"

namespace cafmq {

/// The line with which a node of the other site says what a connection is for: "follow", or
/// "client" or "proxy" with the address, port and transport of a client that it passes on.
struct site_greeting {
  static constexpr std::size_t bytes_max = 128;

  enum class purpose : std::uint8_t { follow, client, proxy };
  purpose is_for = purpose::follow;
  peer_address client{}; ///< it earns no trust
  gateway::client_transport transport = gateway::client_transport::clear_text;

  /// Both with the line's end. nullopt: it is none.
  std::string text() const;
  static std::optional<site_greeting> read(std::string_view line);
};

} // namespace cafmq

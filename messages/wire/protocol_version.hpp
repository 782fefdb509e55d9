#pragma once

#include <string>

namespace cafmq {

/// Both ends of a native link, and of a native request in a remoting frame, must have the same one.
/// New fields and requests do not change it. Releases 1.x state none, which counts as 1.
inline constexpr int protocol_version = 2;

inline constexpr const char* upgrade_step =
  "stop all nodes and start them with the new release, and rebuild C++ clients: "
  "docs/upgrading.md, section Upgrade from 1.x";

/// Why a server does not talk to a peer of this version; empty: it does.
inline std::string version_refusal(int peer_version) {
  if (peer_version == protocol_version) return {};
  if (peer_version < protocol_version)
    return std::string{"CafMQ 2 does not talk to release 1.x; "} + upgrade_step;
  return "the server has protocol version " + std::to_string(protocol_version) + ", not "
         + std::to_string(peer_version) + "; see docs/upgrading.md of the newer release";
}

/// To append to the error of a server that has closed a new link without a response.
inline std::string old_server_hint() {
  return std::string{". If it runs CafMQ 1.x, "} + upgrade_step;
}

} // namespace cafmq

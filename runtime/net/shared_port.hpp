#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "runtime/net/peer_policy.hpp"

namespace cafmq {

// One port serves native clients and other nodes, and RocketMQ's own clients. The first byte tells
// them apart: frames of RocketMQ begin with 0 or 1, and TLS with 0x16.
//
//   dialer  'C', CAF's protocol        node  CAF's protocol, or a refusal
//   dialer  'S', a TLS handshake       node  within TLS: `link_accepted` and CAF's protocol, or a
//                                            refusal. Without TLS it refuses in clear text.
//   dialer  'L', TLS if the cluster    node  `link_accepted` and a client's protocol, or a refusal
//           has it, a `site_greeting`
//
// A refusal is `link_refusal_prefix`, a reason and '\n'. CAF's protocol begins with 0.

inline constexpr char native_link_mark = 'C';
inline constexpr char secure_link_mark = 'S';
inline constexpr char site_link_mark = 'L';
inline constexpr std::string_view link_accepted = "accepted\n";
inline constexpr std::string_view link_refusal_prefix = "refused: ";

inline std::string link_refusal(const std::string& reason) {
  return std::string{link_refusal_prefix} + reason + '\n';
}

/// Gets a connected socket, and owns it from then on.
using socket_taker = std::function<void(int)>;

class link_verifier;

/// Who may use the native link, which gives full control of the node.
struct link_rule {
  peer_policy policy{};
  std::shared_ptr<link_verifier> verifier{}; ///< null: the node has no TLS for it
};

/// Who else shares a port.
struct port_guests {
  socket_taker others{}; ///< gets those who speak another protocol; null: there are none
  link_rule link{};
  bool has_link = true; ///< false: the port is for them alone
};

} // namespace cafmq

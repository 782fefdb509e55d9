#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"

// A tunnel carries the frames of one remoting client over the native link, from a proxy or a former
// master to a session at the broker. The frames are unchanged, so their signatures stay valid.

namespace cafmq {

/// The code of an `access_request` that asks whether a broker accepts tunnels: a response with code
/// 0 says so. Version 1.0 refuses it, and must not be sent the messages below.
inline constexpr std::int32_t tunnel_probe_code = 30'110;
/// The remark of that response, while clients may still need this broker to reach its master.
inline constexpr const char* tunnel_probe_forwarding = "forwarding";

/// To a broker. The sender of the response, `tunnel_opened`, is the broker's end of the tunnel.
/// Each end monitors the other. Errors: is_slave; no_permission, if the broker requires TLS.
struct open_tunnel {
  std::uint32_t address = 0; ///< of the client; IPv4, host order
  std::int32_t port = 0;
  std::string host{};
  bool is_trusted = false;
  bool is_encrypted = false;
  bool is_certified = false; ///< the sender has verified the client's certificate
};
CAFMQ_INSPECT(open_tunnel, address, port, host, is_trusted, is_encrypted, is_certified)

struct tunnel_opened {};
CAFMQ_INSPECT_EMPTY(tunnel_opened)

/// Whole frames of the client. Each request gets a response, even a one-way request.
struct tunnel_input {
  std::vector<char> frames;
  bool is_repeated = false; ///< an earlier attempt may have been carried out
  /// Set by a former master: this client may have a connection of its own to the broker.
  client_id client{};
};
CAFMQ_INSPECT(tunnel_input, frames, is_repeated, client)

/// Whole frames for the client.
struct tunnel_output {
  std::vector<char> frames;
  std::shared_ptr<void> charge{}; ///< stays in the process: the frames count while it lives
};
CAFMQ_INSPECT(tunnel_output, frames)

struct close_tunnel {};
CAFMQ_INSPECT_EMPTY(close_tunnel)

} // namespace cafmq

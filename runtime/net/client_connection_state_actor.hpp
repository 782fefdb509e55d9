#pragma once

#include <caf/io/scribe.hpp>
#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "messages/remoting/frame.hpp"
#include "runtime/net/client_admission.hpp"
#include "runtime/net/client_connection_actor.hpp"
#include "runtime/net/socket_backlog.hpp"

namespace cafmq {

/// How much is read at once: little from a client that is quiet, for there may be thousands.
inline constexpr std::size_t client_read_bytes_min = std::size_t{2} * 1024;

/// One connection of a client.
struct client_connection_state : client_admission {
  static inline const char* name = "client_connection";

  caf::io::connection_handle socket;
  caf::io::scribe_ptr scribe;
  gateway::client_session session; ///< null until the first request
  remoting::frame_cutter cutter;
  socket_backlog backlog;
  client_terms_ptr terms;
  /// The first bytes, while they may be a PROXY header.
  std::optional<std::vector<char>> start = std::vector<char>{};
  std::vector<char> hello; ///< the start of a TLS handshake that waits for its turn
  std::shared_ptr<gateway::memory_account> account;
  gateway::memory_lease memory;
  std::list<std::vector<char>> awaiting_permit; ///< they count in `open_bytes`
  std::size_t permits = 0;
  bool has_spoken = false;
  std::optional<bool> is_grpc; ///< by the first byte, after decryption
  std::size_t read_bytes = client_read_bytes_min;
  std::size_t heartbeat_bytes = 0; ///< the largest; a session may keep one to repeat it
  std::size_t open_bytes = 0;
  std::size_t unread_bytes = 0;
  bool is_forwarded = false; ///< to the other site
  bool has_proxy_session = false;
  bool is_halted = false;
  bool is_heard = true; ///< since the last look
};

} // namespace cafmq

#pragma once

#include <caf/io/scribe.hpp>
#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "messages/remoting/direct_connection.hpp"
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
  std::size_t last_read_bytes = 0; ///< 0 after a pause for the links
  std::size_t heartbeat_bytes = 0; ///< the largest; a session may keep one to repeat it
  std::size_t open_bytes = 0;
  std::size_t unread_bytes = 0;
  bool is_forwarded = false; ///< to the other site
  bool is_direct = false;    ///< it has asked not to be
  bool has_proxy_session = false;
  bool is_halted = false;
  bool has_pause_timer = false;
  bool is_heard = true; ///< since the last look

  /// Takes a `direct_connection_frame` off the first bytes. False: they are too few to tell.
  bool take_direct_frame(std::vector<char>& said) {
    if (session || is_grpc.has_value() || is_direct) return true;
    const auto frame = remoting::direct_connection_frame;
    const std::string_view bytes{said.data(), said.size()};
    is_direct = bytes.starts_with(frame);
    if (!is_direct) return bytes.empty() || !frame.starts_with(bytes);
    said.erase(said.begin(), said.begin() + std::ssize(frame));
    return true;
  }

  /// Whether it is served here even in the standby site.
  bool stays_in_site() const { return is_direct || is_learner(); }
};

} // namespace cafmq

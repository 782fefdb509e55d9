#pragma once

#include <memory>
#include <poll.h>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/net/tls_session.hpp"

namespace cafmq {

/// A connection until its peer is verified. It owns the socket and never blocks.
///
/// It never reads past the end of a TLS record. So what follows the greeting is still in the socket
/// when the I/O thread takes over.
class tls_socket {
public:
  tls_socket(int socket, const std::shared_ptr<ssl_ctx_st>& context, tls_session::side side);
  ~tls_socket();
  tls_socket(const tls_socket&) = delete;
  tls_socket& operator=(const tls_socket&) = delete;

  /// What to wait for before the next `step`.
  pollfd interest() const;
  /// Writes what is pending, or else reads once. False: the connection has failed or ended.
  bool step();
  /// Queues text for a ready session.
  bool say(std::string_view text);

  bool is_flushed() const { return out_.empty(); }
  /// Whether the peer has sent anything that looks like TLS.
  bool has_spoken_tls() const { return has_spoken_tls_; }
  /// The decrypted bytes so far.
  std::string_view heard() const { return {heard_.data(), heard_.size()}; }
  tls_session& session() { return *session_; }

  /// Ends this object's use of the connection; the caller owns both parts.
  int release_socket();
  std::unique_ptr<tls_session> release_session() { return std::move(session_); }

private:
  bool flush();

  int socket_;
  std::unique_ptr<tls_session> session_;
  std::vector<char> out_;
  std::vector<char> heard_;
  bool has_begun_ = false;
  bool has_spoken_tls_ = false;
};

/// Closes a socket without discarding what was just written to it: with unread input, Linux would
/// reset the connection.
void close_gently(int socket);

} // namespace cafmq

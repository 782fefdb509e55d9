#include "runtime/net/tls_socket.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace cafmq {

namespace {

bool would_block() { return errno == EAGAIN || errno == EINTR; }

} // namespace

tls_socket::tls_socket(int socket, const std::shared_ptr<ssl_ctx_st>& context,
                       tls_session::side side)
    : socket_(socket), session_(std::make_unique<tls_session>(context, side)) {}

tls_socket::~tls_socket() {
  if (socket_ >= 0) close_gently(socket_);
}

pollfd tls_socket::interest() const {
  return {socket_, static_cast<short>(has_begun_ && out_.empty() ? POLLIN : POLLOUT), 0};
}

bool tls_socket::step() {
  if (!std::exchange(has_begun_, true)) return session_->receive({}, heard_, out_) && flush();
  if (!out_.empty()) return flush();
  std::array<char, 4'096> bytes;
  const auto size =
    ::recv(socket_, bytes.data(), std::min(bytes.size(), session_->bytes_wanted()), MSG_DONTWAIT);
  if (size <= 0) return size < 0 && would_block();
  constexpr char alert_record = 0x15;
  if (!has_spoken_tls_ && bytes[0] != tls_session::first_byte && bytes[0] != alert_record)
    return false;
  has_spoken_tls_ = true;
  const bool is_well =
    session_->receive({bytes.data(), static_cast<std::size_t>(size)}, heard_, out_);
  return flush() && is_well; // a failure is sent as an alert
}

bool tls_socket::say(std::string_view text) { return session_->send(text, out_) && flush(); }

int tls_socket::release_socket() { return std::exchange(socket_, -1); }

bool tls_socket::flush() {
  if (out_.empty()) return true;
  const auto sent = ::send(socket_, out_.data(), out_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0) return would_block();
  out_.erase(out_.begin(), out_.begin() + sent);
  return true;
}

void close_gently(int socket) {
  constexpr std::size_t discarded_bytes_max = std::size_t{1} << 16;
  std::array<char, discarded_bytes_max> unread;
  static_cast<void>(::recv(socket, unread.data(), unread.size(), MSG_DONTWAIT));
  ::close(socket);
}

} // namespace cafmq

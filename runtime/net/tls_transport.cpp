#include "runtime/net/tls_transport.hpp"

#include <algorithm>
#include <array>
#include <caf/policy/tcp.hpp>
#include <cstring>
#include <utility>

namespace cafmq {

namespace {

/// Small enough to stay in the processor's cache between encrypting and sending.
constexpr std::size_t tls_piece_bytes = std::size_t{64} * 1024;
/// Then other connections have their turn.
constexpr std::size_t tls_turn_bytes = 16 * tls_piece_bytes;

} // namespace

tls_transport::rw_state tls_transport::read_some(std::size_t& result, int socket, void* to,
                                                 std::size_t size) {
  result = 0;
  if (!has_unread()) {
    if (has_ended_) return rw_state::failure;
    if (std::exchange(is_drained_, false)) return rw_state::success;
    if (const auto state = fill(socket); state != rw_state::success || !has_unread()) return state;
  }
  result = std::min(size, plain_.size() - read_);
  std::memcpy(to, plain_.data() + read_, result);
  read_ += result;
  return rw_state::success;
}

tls_transport::rw_state tls_transport::fill(int socket) {
  plain_.clear();
  read_ = 0;
  std::array<char, tls_piece_bytes> bytes;
  std::size_t size = 0;
  const auto state = caf::policy::tcp::read_some(size, socket, bytes.data(), bytes.size());
  if (state != rw_state::success || size == 0) return state;
  has_ended_ = !session_->receive({bytes.data(), size}, plain_, cipher_);
  if (has_ended_ && !has_unread()) return rw_state::failure;
  is_drained_ = size < bytes.size() && has_unread();
  return rw_state::success;
}

tls_transport::rw_state tls_transport::write_some(std::size_t& result, int socket, const void* from,
                                                  std::size_t size) {
  result = 0;
  while (result < std::min(size, tls_turn_bytes)) {
    if (encrypted_ == 0) {
      const auto piece = std::min(size - result, tls_piece_bytes);
      if (!session_->send({static_cast<const char*>(from) + result, piece}, cipher_))
        return rw_state::failure;
      encrypted_ = piece;
    }
    std::size_t written = 0;
    const auto state =
      caf::policy::tcp::write_some(written, socket, cipher_.data() + sent_, cipher_.size() - sent_);
    if (state != rw_state::success) return state;
    sent_ += written;
    if (sent_ < cipher_.size()) break;
    cipher_.clear();
    sent_ = 0;
    result += std::exchange(encrypted_, 0);
  }
  return rw_state::success;
}

} // namespace cafmq

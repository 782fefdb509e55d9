#pragma once

#include <algorithm>
#include <caf/policy/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <memory>
#include <string>
#include <sys/socket.h>
#include <utility>

#include "actors/support/log.hpp"
#include "runtime/net/peer_policy.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/net/tls_transport.hpp"
#include "runtime/system/link_backlog.hpp"

namespace cafmq {

/// What a connection may read before the others of its loop have their turn. CAF would read fifty
/// times, and a light client's request would wait for all that work. Native messages are batches.
inline constexpr std::size_t client_turn_bytes = std::size_t{64} * 1024;
inline constexpr std::size_t native_turn_bytes = std::size_t{256} * 1024;
/// Less output waits for the end of the turn. More is written at once, while it is in the CPU
/// cache.
inline constexpr std::size_t gathered_bytes_max = std::size_t{64} * 1024;

/// Reads ahead, because CAF asks for a header, then for what follows it, then whether there is
/// more.
class link_transport : public caf::policy::tcp {
public:
  using rw_state = caf::io::network::rw_state;

  /// The loop has found the socket readable.
  void begin_turn() {
    turn_bytes_ = 0;
    is_drained_ = false;
  }

  std::size_t turn_bytes() const { return turn_bytes_; }
  /// The last read in clear text got less than it asked for.
  bool is_drained() const { return is_drained_; }

  /// Reads nothing when the turn is over. The loop reports the socket again in its next poll.
  rw_state read_some(std::size_t& result, int socket, void* to, std::size_t size) {
    result = 0;
    const bool is_over = is_direct ? turn_bytes_ > 0 && turn_bytes_ + size > client_turn_bytes
                                   : turn_bytes_ >= native_turn_bytes;
    if (is_over && !must_read_more(socket, size)) return rw_state::success;
    const auto state = read_next(result, socket, to, size);
    turn_bytes_ += result;
    return state;
  }

  /// What was read ahead must be consumed before the loop waits for the socket again.
  bool must_read_more(int, std::size_t) const { return tls ? tls->has_unread() : begin_ != end_; }

  bool is_direct = false;               ///< whoever reads takes all that there is
  bool is_early = false;                ///< a failure now is told by the next regular write
  std::unique_ptr<tls_transport> tls;   ///< null: clear text
  std::shared_ptr<std::string> refusal; ///< null after the first read
  std::size_t largest_write = 0;
  std::size_t unwritten = 0; ///< of the buffer that is being written

  rw_state write_some(std::size_t& result, int socket, const void* from, std::size_t size) {
    largest_write = std::max(largest_write, size);
    const auto state = tls ? tls->write_some(result, socket, from, size)
                           : tcp::write_some(result, socket, from, size);
    unwritten = state == rw_state::success ? size - result : size;
    if (state != rw_state::failure || !is_early) return state;
    result = 0;
    return rw_state::success;
  }

private:
  rw_state read_next(std::size_t& result, int socket, void* to, std::size_t size) {
    if (tls) return tls->read_some(result, socket, to, size);
    if (begin_ == end_) {
      if (std::exchange(is_drained_, false)) return rw_state::success;
      if (size >= ahead_bytes || is_direct) return read_clear_text(result, socket, to, size);
      if (!bytes_) bytes_.reset(new char[ahead_bytes]);
      std::size_t read = 0;
      if (const auto state = read_clear_text(read, socket, bytes_.get(), ahead_bytes);
          state != rw_state::success || read == 0)
        return state;
      begin_ = 0;
      end_ = read;
    }
    result = std::min(size, end_ - begin_);
    std::memcpy(to, bytes_.get() + begin_, result);
    begin_ += result;
    return rw_state::success;
  }

  rw_state read_clear_text(std::size_t& result, int socket, void* to, std::size_t size) {
    const auto state = tcp::read_some(result, socket, to, size);
    is_drained_ = state == rw_state::success && result < size;
    if (state != rw_state::success || result == 0 || !refusal
        || !is_refusal({static_cast<const char*>(to), result}))
      return state;
    result = 0;
    return rw_state::failure;
  }

  bool is_refusal(std::string_view first) {
    const auto to = std::exchange(refusal, nullptr);
    if (first.starts_with(link_refusal_prefix)) *to = first;
    return !to->empty();
  }

  static constexpr std::size_t ahead_bytes = 4'096;

  std::unique_ptr<char[]> bytes_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool is_drained_ = false;
  std::size_t turn_bytes_ = 0;
};

/// One link's part of a `link_backlog`.
class backlog_entry {
public:
  /// Null: the link is not counted.
  explicit backlog_entry(std::shared_ptr<link_backlog> backlog) : backlog_(std::move(backlog)) {}
  backlog_entry(const backlog_entry&) = delete;
  backlog_entry& operator=(const backlog_entry&) = delete;
  ~backlog_entry() {
    if (is_in_backlog_) backlog_->update(this, 0, false, {});
  }

  /// Shuts the socket down if its peer has stalled with too many unsent bytes.
  void report(int socket, std::size_t bytes, bool has_sent) {
    if (!backlog_) return;
    const bool was_in_backlog =
      std::exchange(is_in_backlog_, bytes >= link_backlog::counted_bytes_min);
    if ((!was_in_backlog && !is_in_backlog_)
        || backlog_->update(this, bytes, has_sent, std::chrono::steady_clock::now()))
      return;
    const auto peer = peer_of(socket);
    log::warn("client-disconnected", "the proxy or native client at ", peer.host, ":", peer.port,
              " is disconnected, because it is not reading: ", bytes,
              " bytes are waiting for it (node.clientMemoryBytes)");
    ::shutdown(socket, SHUT_RDWR);
    backlog_->update(this, bytes, true, std::chrono::steady_clock::now()); // reads wait for its end
  }

private:
  std::shared_ptr<link_backlog> backlog_;
  bool is_in_backlog_ = false;
};

} // namespace cafmq

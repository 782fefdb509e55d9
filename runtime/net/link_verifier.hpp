#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "runtime/net/refusal_log.hpp"
#include "runtime/net/tls_socket.hpp"

namespace cafmq {

/// Verifies the peers of the native protocol before CAF sees their connections. It has a thread of
/// its own, so handshakes do not delay messages. That thread also watches the node's TLS files.
class link_verifier {
public:
  /// Runs in the verifier's thread.
  using taker = std::function<void(std::shared_ptr<tls_socket>)>;

  struct limits {
    std::chrono::milliseconds handshake_time{10'000};
    /// Beyond it the oldest is dropped, so that silent peers cannot keep nodes out.
    std::size_t handshakes = 256;
  };

  /// Pre: `terms->cluster()` is not null. Error: io_error.
  static caf::expected<std::shared_ptr<link_verifier>> start(std::shared_ptr<tls_terms> terms,
                                                             limits bounds);
  ~link_verifier();

  /// Owns `socket`, whose mark has been read. Calls `take` if the peer is a node or an operator
  /// with our protocol version.
  void verify(int socket, int peer_version, taker take);
  /// Closes pending connections. No taker is called afterwards.
  void stop();

private:
  struct candidate {
    std::shared_ptr<tls_socket> connection;
    peer_address peer;
    int version = 0;
    taker take;
    std::chrono::steady_clock::time_point deadline;
    enum class verdict : std::uint8_t { open, accepted, refused } state = verdict::open;
  };

  link_verifier() = default;
  void run();
  bool take_arrivals();
  bool advance(candidate& one);

  std::shared_ptr<tls_terms> terms_;
  limits limits_;
  refusal_log refusals_;
  std::list<candidate> pending_; // the thread's own, oldest first
  int wake_ = -1;                // an eventfd
  std::mutex mutex_;
  std::list<candidate> arrivals_;
  bool is_stopped_ = false;
  std::thread thread_;
};

} // namespace cafmq

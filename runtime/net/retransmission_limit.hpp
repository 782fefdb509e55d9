#pragma once

#include <chrono>
#include <memory>

// TCP doubles the time between retransmissions, up to two minutes. A connection that outlasts a
// partition would stay silent for about as long again. Closing it early is no remedy, because peers
// take a closed connection for an exited process, and release its locks.

namespace cafmq {

/// Makes the kernel retransmit once a second, until `patience` has passed without an
/// acknowledgement. False: it cannot, as before Linux 6.15.
bool limit_retransmission_interval(int socket, std::chrono::milliseconds patience);

/// The same on older kernels, at most 1.4 s apart, from a thread that polls the socket. Destroy it
/// before the socket is closed.
class retransmission_pacer {
public:
  retransmission_pacer(int socket, std::chrono::milliseconds patience);
  ~retransmission_pacer();
  retransmission_pacer(const retransmission_pacer&) = delete;
  retransmission_pacer& operator=(const retransmission_pacer&) = delete;

private:
  class poller;

  int socket_;
  std::shared_ptr<poller> poller_;
};

} // namespace cafmq

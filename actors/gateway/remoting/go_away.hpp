#pragma once

#include <atomic>
#include <chrono>
#include <vector>

#include "messages/remoting/command.hpp"
#include "messages/tunnel.hpp"

// After GO_AWAY, Java's client connects again, and repeats the request there, once. It leaves the
// old connection open.

namespace cafmq::gateway {

/// CafMQ's clients need none: they repeat their sends when the connection closes.
bool takes_go_away(const remoting::command& request);
void append_go_away(std::vector<char>& frames, const remoting::answer_slip& to);

/// The broker's side of proxy_drain_request.hpp. All tunnels of one proxy share it, in any thread.
class proxy_drain {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Begins or extends the drain. Returns whether it has seen a send since the last call.
  bool renew(time_point now);

  /// Removes the sends that get GO_AWAY from the input of a tunnel, and returns their responses.
  std::vector<char> redirect(tunnel_input& input, time_point opened, time_point now);

private:
  std::atomic<time_point> until_{time_point::min()};
  std::atomic<bool> has_senders_{false};
};

} // namespace cafmq::gateway

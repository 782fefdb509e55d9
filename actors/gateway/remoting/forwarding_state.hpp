#pragma once

#include <atomic>
#include <caf/actor_addr.hpp>
#include <chrono>

namespace cafmq::gateway {

/// What the tunnel host of a broker with controllers shares with the broker's sessions.
struct forwarding_state {
  using time_point = std::chrono::steady_clock::time_point;

  caf::actor_addr host; ///< set before there is a session
  std::atomic<bool> is_following{false};
  /// Of clients that poll their routes.
  std::atomic<time_point> last_request{time_point::min()};
  std::atomic<time_point> last_forwarded{time_point::min()};
};

} // namespace cafmq::gateway

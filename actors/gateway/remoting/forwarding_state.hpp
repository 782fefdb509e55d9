#pragma once

#include <atomic>
#include <caf/actor_addr.hpp>
#include <chrono>

namespace cafmq::gateway {

/// What the tunnel host of a broker shares with the broker's sessions.
struct forwarding_state {
  using time_point = std::chrono::steady_clock::time_point;

  /// Without them, only changes of topics and groups are forwarded. Set before there is a session.
  bool has_controllers = true;
  caf::actor_addr host; ///< likewise
  std::atomic<bool> is_following{false};
  std::atomic<bool> is_handing_over{false};
  /// Of clients that poll their routes.
  std::atomic<time_point> last_request{time_point::min()};
  std::atomic<time_point> last_forwarded{time_point::min()};
};

} // namespace cafmq::gateway

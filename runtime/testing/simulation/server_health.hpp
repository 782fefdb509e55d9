#pragma once

#include <chrono>

namespace cafmq::simulation {

/// How a load balancer rates one server, as HAProxy does with the haproxy.cfg of `cluster init`.
/// Simulated and real scenarios share it, so that they notice a fault equally late.
class server_health {
public:
  using duration = std::chrono::milliseconds;

  static constexpr duration check_interval{1'000};
  /// A check without a response fails after this time.
  static constexpr duration check_timeout = check_interval;

  explicit server_health(bool has_two_sites) : has_two_sites_(has_two_sites) {}

  bool is_up() const { return is_up_; }

  /// Two equal results in a row decide. Returns the pause before the next check.
  duration take_result(bool is_ready) {
    if (is_ready == was_ready_) is_up_ = is_ready;
    was_ready_ = is_ready;
    if (is_ready != is_up_) return duration{100};
    return has_two_sites_ && !is_up_ ? duration{500} : check_interval;
  }

private:
  bool has_two_sites_;
  bool is_up_ = true;
  bool was_ready_ = false; ///< a failure of the very first check is enough
};

} // namespace cafmq::simulation

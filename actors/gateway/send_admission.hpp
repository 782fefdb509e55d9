#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

namespace cafmq::gateway {

/// Load shedding for the sends of one connection (node.sendTimeoutMs).
///
/// The latency target is a sixth of the timeout. A broker is overloaded if its responses keep
/// coming, and keep missing the target. The connection may then have as many sends open there as
/// complete within the target. A short burst or a single stall causes no refusal.
class send_admission {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using duration = std::chrono::steady_clock::duration;
  /// A send is open until the last copy is gone, in any thread.
  using permit = std::shared_ptr<const void>;

  /// A slow broker never reduces a connection to fewer.
  static constexpr std::size_t open_sends_min = 8;

  send_admission() = default;
  /// 0: off.
  explicit send_admission(duration timeout) : timeout_(timeout) {}

  bool is_on() const { return timeout_.count() > 0; }

  /// For each input of the session. `backlog` is as in `client_input`.
  void note_input(time_point now, duration backlog);
  /// `admit` would refuse a send to each broker that the connection has used, so the remaining
  /// sends of this input need not be parsed.
  bool is_saturated(time_point now);
  /// The node has lately not kept up with reading this connection.
  bool is_short_of_cpu(time_point now) const { return now < stale_at_ + 10 * timeout_; }
  /// Null: refuse the send with `overload_error`. Pre: `is_on`.
  permit admit(std::string_view broker, time_point now);
  /// For `local_send::deadline`, of a send in the last input.
  time_point deadline() const { return is_on() ? input_at_ - backlog_ + timeout_ : time_point{}; }

private:
  /// Sends that arrived at about the same time share a permit.
  struct cohort {
    std::weak_ptr<const void> shared;
    time_point admitted;
    std::size_t count = 0;
    std::size_t ahead = 0; ///< open sends when it began
  };
  struct window {
    std::list<cohort> cohorts; ///< oldest first
    std::size_t open = 0;
    std::size_t open_max = 0;
    std::optional<time_point> late_since;
    time_point limited_until = time_point::min();
  };

  duration target() const;
  window& window_of(std::string_view broker);
  bool refuses(window& sends, time_point now) const;
  void collect(window& sends, time_point now) const;

  duration timeout_{};
  time_point input_at_;
  duration backlog_{};
  time_point stale_at_ = time_point::min();
  std::map<std::size_t, window> windows_; // by the hash of the broker name
};

/// system_busy.
const caf::error& overload_error();

} // namespace cafmq::gateway

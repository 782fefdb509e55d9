#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "messages/message_carrier.hpp"

namespace cafmq::remote {

/// Detects a server that has fallen silent without closing its connection. It counts ticks instead
/// of time, so a pause of this process is not blamed on the server.
class connection_watch {
public:
  static constexpr std::chrono::milliseconds interval{500};

  enum class action : std::uint8_t { none, send_heartbeat, close };

  void received() { *this = {}; }
  /// On a slow network, a large request delays the heartbeat behind it.
  void sent(std::size_t bytes) { extra_ticks_ = std::max(extra_ticks_, bytes / bytes_per_tick); }

  action tick() {
    if (++silent_ticks_ == heartbeat_ticks) return action::send_heartbeat;
    return silent_ticks_ >= close_ticks + extra_ticks_ ? action::close : action::none;
  }

private:
  static constexpr std::size_t heartbeat_ticks = 2;
  static constexpr std::size_t close_ticks = 6;
  static constexpr std::size_t bytes_per_tick = std::size_t{128} * 1024;

  std::size_t silent_ticks_ = 0;
  std::size_t extra_ticks_ = 0;
};

/// The timer of a `connection_watch`.
struct check_connection {};

} // namespace cafmq::remote

CAFMQ_LOCAL_MESSAGE(cafmq::remote::check_connection)

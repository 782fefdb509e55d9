#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

namespace cafmq {

/// Estimates how long a client's bytes wait before they are read. Most of them wait in the
/// sender's buffer, so it goes by the time since the socket was last empty.
class socket_backlog {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using duration = std::chrono::steady_clock::duration;

  /// About what both ends buffer. What follows was written after the estimate began.
  static constexpr std::size_t buffered_bytes_max = std::size_t{8} * 1024 * 1024;
  /// One stall is no overload.
  static constexpr duration pause_max = std::chrono::milliseconds{200};

  void note_read(std::size_t bytes, bool has_more, time_point now) {
    bytes_ += bytes;
    if (!has_more || bytes_ > buffered_bytes_max) {
      *this = {};
      return;
    }
    wait_ += std::min(now - last_read_.value_or(now), pause_max);
    last_read_ = now;
  }

  duration wait() const { return wait_; }

private:
  std::optional<time_point> last_read_;
  duration wait_{};
  std::size_t bytes_ = 0;
};

} // namespace cafmq

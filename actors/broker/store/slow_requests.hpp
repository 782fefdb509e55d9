#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace cafmq {

/// Which slow requests of one kind get a line in the log: one in five seconds, so that a slow disk
/// is not kept busy with them.
class slow_requests {
public:
  using clock = std::chrono::steady_clock;

  /// `limit`: what takes longer is slow; 0: nothing is.
  explicit slow_requests(std::chrono::milliseconds limit = {}) : limit_(limit) {}

  bool is_slow(clock::duration took) const { return limit_.count() > 0 && took > limit_; }

  /// One was slow. How many others have got no line since the last one; nullopt: neither does this
  /// one.
  std::optional<std::int64_t> next_line(clock::time_point now);

private:
  std::chrono::milliseconds limit_;
  clock::time_point quiet_until_{};
  std::int64_t left_out_ = 0;
};

} // namespace cafmq

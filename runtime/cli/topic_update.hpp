#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/admin_types.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/cli/terminal/progress.hpp"

namespace cafmq::program {

/// The `removal_wait` of a command: it shows how far the queues that are to go are consumed. Make
/// it before the first other thread starts.
class removal_progress {
public:
  /// A sentence when nobody consumes them, or when the user stops it. The same command goes on from
  /// there.
  std::string wait(const std::vector<unread_messages>& unread);
  /// Ends the progress line.
  void finish() { progress_.reset(); }

private:
  stop_signal stop_;
  std::optional<progress_line> progress_;
  std::int64_t most_ = 0;
  std::optional<std::chrono::steady_clock::time_point> consumed_at_;
};

} // namespace cafmq::program

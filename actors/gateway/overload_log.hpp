#pragma once

#include <chrono>

namespace cafmq::gateway {

/// Logs that sends are refused: once in 10 s for all connections of the process. Thread-safe.
void log_overload(std::chrono::steady_clock::time_point now,
                  std::chrono::steady_clock::duration send_timeout);
/// Whether that was logged in the last minute.
bool was_overloaded(std::chrono::steady_clock::time_point now);

} // namespace cafmq::gateway

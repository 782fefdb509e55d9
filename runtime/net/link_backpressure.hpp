#pragma once

#include <chrono>
#include <cstddef>

namespace cafmq::link_backpressure {

// A proxy's links to the brokers also carry its probes, and a send on a link cannot be refused any
// more. So with node.sendTimeoutMs, excess sends wait in their clients' sockets.

/// Unsent bytes of all links. Beyond it they stay busy without new input.
inline constexpr std::size_t link_bytes_max = std::size_t{2} * 1024 * 1024;
/// A client may always have so much open.
inline constexpr std::size_t open_bytes_min = std::size_t{128} * 1024;
/// A smaller read is not of a bulk sender.
inline constexpr std::size_t bulk_read_bytes = std::size_t{16} * 1024;
/// The open requests may be long polls, so a paused client gets one more read after this time.
inline constexpr std::chrono::milliseconds pause_max{500};

/// `link_bytes` takes a lock, and is called only for bulk senders.
bool should_pause(std::size_t last_read_bytes, std::size_t open_bytes, const auto& link_bytes) {
  return last_read_bytes >= bulk_read_bytes && open_bytes > open_bytes_min
         && link_bytes() > link_bytes_max;
}

} // namespace cafmq::link_backpressure

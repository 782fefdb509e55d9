#pragma once

#include <chrono>
#include <cstdint>

// A proxy up to release 1.3 closes its connections at once when it stops, which fails open sends.
// But it passes on any response, so the masters can send GO_AWAY in its place beforehand.

namespace cafmq {

/// The code of an `access_request` whose body is the CAF node id of the proxy to drain. Remoting
/// clients cannot send it, and earlier releases refuse it.
inline constexpr std::int32_t drain_proxy_code = 30'114;
/// The remark of its response, if a client that takes GO_AWAY has sent since the last request.
inline constexpr const char* proxy_has_senders = "sending";
/// The drain ends this long after the last request.
inline constexpr std::chrono::seconds proxy_drain_lease{5};

} // namespace cafmq

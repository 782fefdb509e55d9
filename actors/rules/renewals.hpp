#pragma once

#include <chrono>

namespace cafmq {

/// A proxy hides the messages of a push consumer for this long, and renews that while it lives.
inline constexpr std::chrono::milliseconds renewed_invisible{30'000};

} // namespace cafmq

#pragma once

#include <chrono>

#include "messages/message_carrier.hpp"

namespace cafmq {

/// To a broker without controllers. O3: another replica may have granted locks that this one does
/// not know. A renewal looks like a new lock, so it grants none for this long. 0 ends the delay.
struct delay_locks {
  std::chrono::milliseconds time{0};
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::delay_locks)

#pragma once

#include <unistd.h>

namespace cafmq {

/// Lets the threads that store and replicate go first. It cannot be undone, and new threads inherit
/// it. On Linux each thread has its own nice value. If a sandbox forbids the change, that stays.
inline void lower_thread_priority() {
  constexpr int nice_increment = 8; // a sixth of the usual weight
  [[maybe_unused]] thread_local const int once = ::nice(nice_increment);
}

} // namespace cafmq

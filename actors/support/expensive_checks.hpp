#pragma once

#include <atomic>
#include <cassert>

namespace cafmq {

namespace detail {
inline std::atomic<bool> runs_expensive_checks{false};
}

/// For the whole process. The simulator and the unit tests turn them on; a node never does.
inline void set_expensive_checks(bool on) {
  detail::runs_expensive_checks.store(on, std::memory_order_relaxed);
}

inline bool expensive_checks_enabled() {
  return __builtin_expect(detail::runs_expensive_checks.load(std::memory_order_relaxed), 0) != 0;
}

} // namespace cafmq

/// An `assert` whose condition is evaluated only if `expensive_checks_enabled`.
#define CAFMQ_EXPENSIVE_ASSERT(...)                                                                \
  (::cafmq::expensive_checks_enabled() ? assert((__VA_ARGS__)) : void())

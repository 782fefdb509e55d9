#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <random>

namespace cafmq::scenario {

/// Random numbers that are the same on every machine. The engine is exact by the standard, its
/// distributions are not, so the ranges are made here. Roll for one thing at a time: the order in
/// which the arguments of a call are computed is open.
class dice {
public:
  explicit dice(std::uint64_t seed) : engine_(seed) {}

  /// `from` to `to`, both included.
  std::int64_t between(std::int64_t from, std::int64_t to) {
    assert(from <= to);
    const auto count = static_cast<std::uint64_t>(to - from) + 1;
    return from + static_cast<std::int64_t>(engine_() % count);
  }
  bool chance(int percent) { return between(1, 100) <= percent; }
  /// One of a vector or an array.
  template <class Range>
  const auto& one_of(const Range& choices) {
    assert(!choices.empty());
    return choices[static_cast<std::size_t>(below(choices.size()))];
  }
  template <class T>
  T one_of(std::initializer_list<T> choices) {
    return *(choices.begin() + below(choices.size()));
  }

private:
  std::int64_t below(std::size_t count) { return between(0, static_cast<std::int64_t>(count) - 1); }

  std::mt19937_64 engine_;
};

} // namespace cafmq::scenario

#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "messages/request_table.hpp"

namespace cafmq {

class capability_set {
public:
  static capability_set all() { return capability_set{UINT32_MAX}; }

  capability_set() = default;
  constexpr explicit capability_set(std::uint32_t bits) : bits_(bits) {}

  constexpr bool has(capability one) const { return (bits_ & bit_of(one)) == bit_of(one); }
  constexpr void add(capability one) { bits_ |= bit_of(one); }
  constexpr std::uint32_t bits() const { return bits_; }

private:
  static constexpr std::uint32_t bit_of(capability one) {
    return one == capability::none ? 0 : 1U << static_cast<unsigned>(one);
  }

  std::uint32_t bits_ = 0;
};

/// What a server of this release has.
constexpr capability_set capabilities_of(request_receiver server) {
  capability_set result;
#define CAFMQ_ADD(name, reply, to, needed, ...)                                                    \
  result.add(is_received_by(request_receiver::to, server) ? capability::needed : capability::none);
  CAFMQ_REQUESTS(CAFMQ_ADD) // NOLINT(bugprone-branch-clone): some rows need none
#undef CAFMQ_ADD
  return result;
}

/// Those of a broker as a list, for programs that were written against releases up to 1.3.
inline constexpr auto broker_capabilities = [] {
  constexpr auto all = capabilities_of(request_receiver::broker).bits();
  std::array<capability, std::popcount(all)> result{};
  auto left = all;
  for (auto& one : result) {
    one = static_cast<capability>(std::countr_zero(left));
    left &= left - 1;
  }
  return result;
}();

} // namespace cafmq

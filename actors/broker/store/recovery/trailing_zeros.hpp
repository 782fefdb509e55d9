#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <span>

namespace cafmq {

/// Compares in blocks, because the unwritten end of a segment has megabytes.
inline std::span<const std::uint8_t> without_trailing_zeros(std::span<const std::uint8_t> bytes) {
  static constexpr std::array<std::uint8_t, 512> zeros{};
  auto size = bytes.size();
  while (size >= zeros.size()
         && std::memcmp(&bytes[size - zeros.size()], zeros.data(), zeros.size()) == 0)
    size -= zeros.size();
  while (size > 0 && bytes[size - 1] == 0)
    --size;
  return bytes.first(size);
}

} // namespace cafmq

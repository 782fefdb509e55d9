#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace cafmq {

/// The CRCs of an index file, whose format has no room for them. They are saved in a file of their
/// own, big-endian:
///
///   the index file's header 40, `has_wrong_slots` 1, a CRC for each block 4, CRC of all that 4
///
/// Other programs change the index file alone, so the CRCs count only while its header is the same.
struct index_checksums {
  static constexpr std::uint32_t unknown = 0;

  /// Of each page of slots, and then of each block of entries, as far as that is written.
  std::vector<std::uint32_t> blocks{};
  bool has_wrong_slots = false; ///< they were computed from corrupt entries

  std::uint32_t of(std::size_t block) const {
    return block < blocks.size() ? blocks[block] : unknown;
  }
  void set(std::size_t block, std::uint32_t crc);
};

std::string encode_index_checksums(const index_checksums& sums,
                                   std::span<const std::uint8_t> header);
/// nullopt: the text is corrupt, or was written for another header.
std::optional<index_checksums> decode_index_checksums(std::string_view text,
                                                      std::span<const std::uint8_t> header);

} // namespace cafmq

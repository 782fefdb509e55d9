#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace cafmq {

// Checksums for the small files of a store, which people and other programs may also write. One
// flipped bit is repaired. Any other difference counts as corruption, so whoever edits a file
// removes its checksum.

/// Appends a last line with the CRC-32 of `text`. It has a space or a tab for each bit, so that
/// Apache's broker can read the file.
std::string with_text_checksum(std::string_view text);

struct checked_text {
  enum class result : std::uint8_t {
    intact,   ///< or it has no checksum
    repaired, ///< one bit was flipped
    corrupt,
  };
  std::string text; ///< without the checksum
  result state = result::intact;
};
checked_text check_text(std::string_view stored);

/// The refusal to use a corrupt file.
std::string checksum_failure(const std::string& path);

/// Flips the one bit of `text` that gives it the CRC-32 `expected`. False: there is no such bit.
bool correct_by_crc(std::string& text, std::uint32_t expected);
/// `text` with the one flipped bit among its first `bytes` that makes it valid.
std::optional<std::string> correct_by_trial(std::string text, std::size_t bytes,
                                            const std::function<bool(std::string_view)>& is_valid);

} // namespace cafmq

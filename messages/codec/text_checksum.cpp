#include "messages/codec/text_checksum.hpp"

#include <algorithm>

#include "messages/codec/crc32.hpp"

namespace cafmq {

namespace {

constexpr std::size_t text_crc_bits = 32;
constexpr std::size_t checksum_line_bytes = text_crc_bits + 2;

std::uint32_t text_crc(std::string_view text) {
  return crc32({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
}

std::string checksum_line(std::uint32_t crc) {
  std::string line = "\n";
  for (std::size_t bit = 0; bit < text_crc_bits; ++bit)
    line += (crc >> bit & 1) != 0 ? '\t' : ' ';
  return line + '\n';
}

/// What is left of a checksum line that is cut or corrupt: blanks behind the last line of text.
bool ends_in_blank_line(std::string_view text) {
  const auto last_line = text.find('\n', text.find_last_not_of(" \t\r\n") + 1);
  return text.find_first_of(" \t", last_line) != std::string_view::npos;
}

void flip_text_bit(std::string& text, std::size_t bit) {
  text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8));
}

} // namespace

std::string with_text_checksum(std::string_view text) {
  return std::string{text} + checksum_line(text_crc(text));
}

checked_text check_text(std::string_view stored) {
  using enum checked_text::result;
  const auto without_checksum = [&]() -> checked_text {
    return {std::string{stored}, ends_in_blank_line(stored) ? corrupt : intact};
  };
  if (stored.size() < checksum_line_bytes) return without_checksum();
  std::string text{stored.substr(0, stored.size() - checksum_line_bytes)};
  const auto line = stored.substr(text.size());
  const auto computed = checksum_line(text_crc(text));
  std::size_t differences = 0;
  std::uint32_t crc = 0;
  for (std::size_t i = 0; i < line.size(); ++i)
    differences += line[i] != computed[i] ? 1U : 0U;
  if (differences <= 1) return {std::move(text), differences == 0 ? intact : repaired};
  for (std::size_t bit = 0; bit < text_crc_bits; ++bit)
    if (line[bit + 1] == '\t') crc |= 1U << bit;
  if (line != checksum_line(crc)) return without_checksum();
  const bool is_repaired = correct_by_crc(text, crc);
  return {std::move(text), is_repaired ? repaired : corrupt};
}

std::string checksum_failure(const std::string& path) {
  return path
         + " does not match its checksum. If you have edited it, remove the checksum: its member "
           "logCheckpoint, or else its last line, which has only spaces and tabs. Otherwise it is "
           "corrupt: delete it, and it is restored from its second copy, the log or the other "
           "brokers";
}

/// A CRC is linear: a flipped bit changes it by a value that depends only on the bit's distance
/// from the end.
bool correct_by_crc(std::string& text, std::uint32_t expected) {
  constexpr std::uint32_t polynomial = 0xEDB88320;
  const auto difference = text_crc(text) ^ expected;
  auto effect = polynomial;
  for (auto bit = text.size() * 8; bit-- > 0;) {
    if (effect == difference) {
      flip_text_bit(text, bit);
      return true;
    }
    effect = effect >> 1 ^ ((effect & 1) != 0 ? polynomial : 0);
  }
  return false;
}

std::optional<std::string> correct_by_trial(std::string text, std::size_t bytes,
                                            const std::function<bool(std::string_view)>& is_valid) {
  for (std::size_t bit = 0; bit < std::min(bytes, text.size()) * 8; ++bit) {
    flip_text_bit(text, bit);
    if (is_valid(text)) return text;
    flip_text_bit(text, bit);
  }
  return std::nullopt;
}

} // namespace cafmq

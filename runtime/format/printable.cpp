#include "runtime/format/printable.hpp"

#include <cassert>
#include <cstdio>

namespace cafmq {

namespace {

/// Pre: `character` is one well-formed UTF-8 character.
char32_t code_point_of(std::string_view character) {
  assert(!character.empty() && character.size() <= 4);
  const auto first = static_cast<unsigned char>(character.front());
  if (character.size() == 1) return first;
  char32_t code = first & (0x7FU >> character.size());
  for (const char c : character.substr(1))
    code = code << 6 | (static_cast<unsigned char>(c) & 0x3FU);
  return code;
}

/// C0, DEL and C1; line and paragraph separators; bidirectional overrides and isolates.
bool controls_display(char32_t code) {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || (code >= 0x2028 && code <= 0x202E)
         || (code >= 0x2066 && code <= 0x2069);
}

std::string escape_of(char32_t code) {
  if (code == '\n') return "\\n";
  if (code == '\r') return "\\r";
  if (code == '\t') return "\\t";
  char text[16];
  std::snprintf(text, sizeof text, "\\u%04x", static_cast<unsigned>(code));
  return text;
}

std::string escaped_except(std::string_view text, std::string_view kept) {
  std::string result;
  result.reserve(text.size());
  std::size_t copied = 0;
  const auto replace = [&](std::size_t at, std::size_t size, std::string_view escape) {
    result.append(text.substr(copied, at - copied)).append(escape);
    return copied = at + size;
  };
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] >= ' ' && text[at] <= '~') {
      ++at;
      continue;
    }
    const auto character = text.substr(at, character_length(text, at));
    if (character.empty()) {
      char byte[8];
      std::snprintf(byte, sizeof byte, "\\x%02x", static_cast<unsigned char>(text[at]));
      at = replace(at, 1, byte);
      continue;
    }
    const auto code = code_point_of(character);
    if (controls_display(code) && kept.find(character) == std::string_view::npos)
      at = replace(at, character.size(), escape_of(code));
    else
      at += character.size();
  }
  result.append(text.substr(copied));
  return result;
}

} // namespace

std::string printable_line(std::string_view text) { return escaped_except(text, ""); }

std::string printable_lines(std::string_view text) { return escaped_except(text, "\n\t"); }

std::size_t character_length(std::string_view text, std::size_t at) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0u;
  };
  const auto follows = [&](std::size_t i) { return (byte(i) & 0xC0) == 0x80; };
  const unsigned first = byte(at);
  const unsigned second = byte(at + 1);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first <= 0xDF) return follows(at + 1) ? 2 : 0;
  if (first >= 0xE0 && first <= 0xEF) {
    if (first == 0xE0 && second < 0xA0) return 0; // overlong
    if (first == 0xED && second > 0x9F) return 0; // surrogate
    return follows(at + 1) && follows(at + 2) ? 3 : 0;
  }
  if (first >= 0xF0 && first <= 0xF4) {
    if (first == 0xF0 && second < 0x90) return 0; // overlong
    if (first == 0xF4 && second > 0x8F) return 0; // beyond U+10FFFF
    return follows(at + 1) && follows(at + 2) && follows(at + 3) ? 4 : 0;
  }
  return 0;
}

} // namespace cafmq

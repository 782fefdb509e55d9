#include "config/rocketmq/java_properties.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace cafmq::rocketmq {

namespace {

constexpr std::string_view java_blanks = " \t\f";

void skip_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(java_blanks), text.size()));
}

/// The next line without its leading blanks. LF, CR and CR LF end a line.
std::string_view take_line(std::string_view& text) {
  auto line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
  skip_blanks(line);
  return line;
}

bool is_continued(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

std::string to_utf8(std::u16string_view units) {
  std::string result;
  for (std::size_t i = 0; i < units.size(); ++i) {
    std::uint32_t code = units[i];
    if (code >> 10 == 0x36 && i + 1 < units.size() && units[i + 1] >> 10 == 0x37) // surrogates
      code = 0x10000 + ((code & 0x3FF) << 10 | (units[++i] & 0x3FFU));
    const int following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    constexpr std::uint32_t marks[] = {0, 0xC0, 0xE0, 0xF0};
    result += static_cast<char>(marks[following] | code >> (6 * following));
    for (int shift = 6 * (following - 1); shift >= 0; shift -= 6)
      result += static_cast<char>(0x80 | (code >> shift & 0x3F));
  }
  return result;
}

std::string unescaped(std::string_view text, bool& is_malformed) {
  std::u16string units;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\' && i + 1 < text.size();
    const char c = text[is_escape ? ++i : i];
    std::uint16_t unit = static_cast<unsigned char>(c);
    if (is_escape && c == 'u') {
      const auto digits = text.substr(i + 1, 4);
      const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
      is_malformed |= read.ptr - digits.data() != 4;
      i += digits.size();
    } else if (const auto at = std::string_view{"tnrf"}.find(c); is_escape && at < 4) {
      unit = static_cast<unsigned char>("\t\n\r\f"[at]);
    }
    units += static_cast<char16_t>(unit);
  }
  return to_utf8(units);
}

java_property property_of(std::string_view line, int number) {
  std::size_t end = 0;
  while (end < line.size() && std::string_view{"=: \t\f"}.find(line[end]) == std::string_view::npos)
    end += line[end] == '\\' ? 2 : 1;
  const auto key = line.substr(0, end);
  line.remove_prefix(key.size());
  skip_blanks(line);
  if (line.starts_with('=') || line.starts_with(':')) line.remove_prefix(1);
  skip_blanks(line);
  java_property result{{}, {}, number};
  result.key = unescaped(key, result.is_malformed);
  result.value = unescaped(line, result.is_malformed);
  return result;
}

} // namespace

std::vector<java_property> parse_java_properties(std::string_view text) {
  std::vector<java_property> result;
  for (int number = 1; !text.empty(); ++number) {
    auto line = take_line(text);
    if (line.empty() || line == "\\" || line.front() == '#' || line.front() == '!') continue;
    const int first = number;
    std::string whole;
    for (; is_continued(line); ++number) {
      whole += line.substr(0, line.size() - 1);
      line = take_line(text);
    }
    result.push_back(property_of(whole.append(line), first));
  }
  return result;
}

std::string as_latin1(std::string_view text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto first = static_cast<unsigned char>(text[i]);
    if (first >= 0x80 && ((first & 0xFE) != 0xC2 || i + 1 == text.size())) return std::string{text};
    result += first < 0x80 ? text[i] : static_cast<char>(first << 6 | (text[++i] & 0x3F));
  }
  return result;
}

} // namespace cafmq::rocketmq

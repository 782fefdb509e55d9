#include "messages/address_pattern.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>
#include <vector>

namespace cafmq {

namespace {

constexpr int bits_per_byte = 8;
constexpr std::size_t ipv4_start = 12; ///< in a mapped address

/// How the numbers of an address are written.
struct notation {
  int base;
  int max;
};
constexpr notation decimal_byte{10, 0xFF};
constexpr notation hex_group{16, 0xFFFF};

std::string_view without_blanks(std::string_view text) {
  const auto first = text.find_first_not_of(" \t");
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

std::optional<int> number_in(std::string_view text, notation form) {
  int value = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, failure] = std::from_chars(text.data(), end, value, form.base);
  if (text.empty() || failure != std::errc{} || stop != end || value < 0 || value > form.max)
    return std::nullopt;
  return value;
}

/// An empty text has no pieces.
std::vector<std::string_view> pieces_of(std::string_view text, char mark) {
  std::vector<std::string_view> result;
  for (std::size_t begin = 0; !text.empty() && begin <= text.size();) {
    result.push_back(text.substr(begin, text.find(mark, begin) - begin));
    begin += result.back().size() + 1;
  }
  return result;
}

/// Whether one number of an address fits: `*`, `7`, `1-20`, `{1,2}`. nullopt: it is none of these.
std::optional<bool> fits(std::string_view part, int number, notation form) {
  if (part == "*") return true;
  if (part.size() > 2 && part.starts_with('{') && part.ends_with('}')) {
    bool result = false;
    for (const auto text : pieces_of(part.substr(1, part.size() - 2), ',')) {
      const auto one = number_in(without_blanks(text), form);
      if (!one) return std::nullopt;
      result |= *one == number;
    }
    return result;
  }
  const auto dash = part.find('-');
  const auto first = number_in(part.substr(0, dash), form);
  const auto last = dash == std::string_view::npos ? first : number_in(part.substr(dash + 1), form);
  if (!first || !last) return std::nullopt;
  return *first <= number && number <= *last;
}

std::optional<bool> is_in_network(std::string_view network, std::string_view length,
                                  const ip_address& address) {
  const bool is_ipv6 = network.find(':') != std::string_view::npos;
  const auto start = ip_address::parse(network);
  const auto bits = number_in(length, {10, is_ipv6 ? 128 : 32});
  if (!start || !bits) return std::nullopt;
  if (start->is_ipv4() != address.is_ipv4()) return false;
  auto left = *bits + (is_ipv6 ? 0 : static_cast<int>(ipv4_start) * bits_per_byte);
  for (std::size_t i = 0; left > 0; ++i, left -= bits_per_byte)
    if ((start->bytes[i] ^ address.bytes[i]) >> std::max(bits_per_byte - left, 0) != 0)
      return false;
  return true;
}

std::optional<bool> matches_ipv4(std::string_view pattern, const ip_address& address) {
  const auto parts = pieces_of(pattern, '.');
  if (parts.size() != 4) return std::nullopt;
  bool result = address.is_ipv4();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto one = fits(parts[i], address.bytes[ipv4_start + i], decimal_byte);
    if (!one) return std::nullopt;
    result &= *one;
  }
  return result;
}

std::optional<bool> matches_ipv6(std::string_view pattern, const ip_address& address) {
  constexpr std::size_t groups = 8;
  if (const auto exact = ip_address::parse(pattern)) return *exact == address;
  const auto gap = pattern.find("::");
  auto parts = pieces_of(pattern.substr(0, gap), ':');
  if (gap != std::string_view::npos) {
    const auto rest = pieces_of(pattern.substr(gap + 2), ':');
    if (parts.size() + rest.size() >= groups) return std::nullopt;
    parts.resize(groups - rest.size(), "0");
    parts.insert(parts.end(), rest.begin(), rest.end());
  }
  if (parts.size() != groups) return std::nullopt;
  bool result = !address.is_ipv4();
  for (std::size_t i = 0; i < groups; ++i) {
    const int number = address.bytes[2 * i] << bits_per_byte | address.bytes[2 * i + 1];
    const auto one = fits(parts[i], number, hex_group);
    if (!one) return std::nullopt;
    result &= *one;
  }
  return result;
}

std::optional<bool> matches(std::string_view pattern, const ip_address& address) {
  if (pattern == "*" || pattern == "*.*.*.*" || pattern == "*:*:*:*:*:*:*:*") return true;
  if (const auto slash = pattern.find('/'); slash != std::string_view::npos)
    return is_in_network(pattern.substr(0, slash), pattern.substr(slash + 1), address);
  return pattern.find(':') == std::string_view::npos ? matches_ipv4(pattern, address)
                                                     : matches_ipv6(pattern, address);
}

/// Calls `visit` with each part of the list; a comma within braces separates none.
template <class Visit>
void for_each_part(std::string_view list, Visit visit) {
  std::size_t begin = 0;
  int depth = 0;
  for (std::size_t i = 0; i <= list.size(); ++i) {
    const char c = i < list.size() ? list[i] : ';';
    depth += c == '{' ? 1 : c == '}' ? -1 : 0;
    if (c != ';' && (c != ',' || depth > 0)) continue;
    if (const auto part = without_blanks(list.substr(begin, i - begin)); !part.empty()) visit(part);
    begin = i + 1;
  }
}

} // namespace

ip_address::ip_address(std::uint32_t ipv4) {
  bytes[ipv4_start - 2] = bytes[ipv4_start - 1] = 0xFF;
  for (auto i = bytes.size(); i-- > ipv4_start; ipv4 >>= bits_per_byte)
    bytes[i] = static_cast<std::uint8_t>(ipv4);
}

std::optional<ip_address> ip_address::parse(std::string_view text) {
  const std::string whole{text};
  ip_address result;
  if (::inet_pton(AF_INET, whole.c_str(), &result.bytes[ipv4_start]) == 1
      || ::inet_pton(AF_INET6, whole.c_str(), result.bytes.data()) == 1)
    return result;
  return std::nullopt;
}

bool ip_address::is_ipv4() const {
  const ip_address mapped;
  return std::equal(bytes.begin(), bytes.begin() + ipv4_start, mapped.bytes.begin());
}

std::string ip_address::text() const {
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(is_ipv4() ? AF_INET : AF_INET6, &bytes[is_ipv4() ? ipv4_start : 0], buffer.data(),
              buffer.size());
  return buffer.data();
}

bool names_address(std::string_view list, const ip_address& address) {
  bool result = false;
  for_each_part(list,
                [&](std::string_view part) { result |= matches(part, address).value_or(false); });
  return result;
}

bool is_address_list(std::string_view list) {
  bool result = true;
  for_each_part(list, [&](std::string_view part) { result &= matches(part, {}).has_value(); });
  return result;
}

} // namespace cafmq

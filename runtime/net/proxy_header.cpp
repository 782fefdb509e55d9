#include "runtime/net/proxy_header.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "messages/codec/big_endian.hpp"

namespace cafmq {

namespace {

constexpr std::string_view proxy_text_signature = "PROXY ";
constexpr std::string_view proxy_binary_signature{"\r\n\r\n\0\r\nQUIT\n", 12};

std::optional<std::uint16_t> proxied_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (problem != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return port;
}

proxy_header read_text_header(std::string_view start) {
  using enum proxy_header::kind;
  constexpr std::size_t line_bytes_max = 107;
  const auto end = start.substr(0, line_bytes_max).find("\r\n");
  if (end == start.npos) return {start.size() < line_bytes_max ? incomplete : malformed};
  auto rest = start.substr(0, end).substr(proxy_text_signature.size());
  if (rest.find('\0') != rest.npos) return {malformed};
  std::array<std::string_view, 4> words;
  for (auto& word : words) {
    word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  }
  const auto [family, from, to, from_port] = words;
  if (family == "UNKNOWN") return {complete, end + 2};
  const auto source = ip_address::parse(from);
  const auto port = proxied_port(from_port);
  if (family != (from.find(':') == from.npos ? "TCP4" : "TCP6") || !source || !ip_address::parse(to)
      || !port || !proxied_port(rest))
    return {malformed};
  return {complete, end + 2, source, *port};
}

proxy_header read_binary_header(std::string_view start) {
  using enum proxy_header::kind;
  constexpr std::size_t fixed_bytes = 16;
  constexpr std::uint8_t own = 0x20, proxied = 0x21, tcp4 = 0x11, tcp6 = 0x21;
  if (start.size() < fixed_bytes) return {incomplete};
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(start.data());
  const auto command = bytes[12], family = bytes[13];
  const auto size = fixed_bytes + load_big_endian<std::uint16_t>(bytes + 14);
  if ((command != own && command != proxied) || size > proxy_header_bytes_max) return {malformed};
  if (start.size() < size) return {incomplete};
  if (command == own || (family != tcp4 && family != tcp6)) return {complete, size};
  const std::size_t address_bytes = family == tcp4 ? 4 : 16;
  if (size < fixed_bytes + 2 * (address_bytes + sizeof(std::uint16_t))) return {malformed};
  ip_address source{load_big_endian<std::uint32_t>(bytes + fixed_bytes)};
  if (family == tcp6) std::copy_n(bytes + fixed_bytes, source.bytes.size(), source.bytes.begin());
  return {complete, size, source,
          load_big_endian<std::uint16_t>(bytes + fixed_bytes + 2 * address_bytes)};
}

} // namespace

proxy_header read_proxy_header(std::string_view start) {
  if (start.starts_with(proxy_text_signature)) return read_text_header(start);
  if (start.starts_with(proxy_binary_signature)) return read_binary_header(start);
  const bool may_follow =
    proxy_text_signature.starts_with(start) || proxy_binary_signature.starts_with(start);
  return {may_follow ? proxy_header::kind::incomplete : proxy_header::kind::absent};
}

} // namespace cafmq

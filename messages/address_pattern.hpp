#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cafmq {

/// An IPv6 address, or an IPv4 address in its mapped form.
struct ip_address {
  std::array<std::uint8_t, 16> bytes{};

  /// From IPv4, in host order.
  ip_address(std::uint32_t ipv4 = 0);
  static std::optional<ip_address> parse(std::string_view text);

  bool is_ipv4() const;
  std::string text() const;
  bool operator==(const ip_address&) const = default;
};

/// Whether an address is among those that `list` names. Its parts are joined by ',' or ';', and
/// each is written as in RocketMQ's files, or as a network: `*`, `10.0.0.1`, `10.0.*.*`,
/// `10.0.0.1-20`, `10.0.0.{1,2}`, `10.0.0.0/8`, `fd00::1`, `fd00::1-ff:*`, `fd00::/8`. A part in
/// another form matches nothing.
bool names_address(std::string_view list, const ip_address& address);

/// Whether each part of `list` can be read.
bool is_address_list(std::string_view list);

} // namespace cafmq

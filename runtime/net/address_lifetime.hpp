#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "runtime/net/certificate.hpp"
#include "runtime/net/dial.hpp"

namespace cafmq {

enum class address_check : std::uint8_t { none, lookup, dial };

/// How long an address is taken to lead to the process that was dialed there, while that responds.
///
/// A name often moves to another process, and a lookup shows that. When an IP address moves, its
/// connections end, except behind NAT. There only a dial, with its TLS handshake, shows it.
struct address_lifetime {
  using time_point = std::chrono::steady_clock::time_point;

  time_point dialed;
  time_point resolved;

  address_check due_check(std::string_view address, time_point now) const {
    if (now >= dialed + std::chrono::minutes{10}) return address_check::dial;
    if (now < resolved + std::chrono::seconds{10}) return address_check::none;
    const auto target = parse_address(address);
    return target && is_ip_address(target->host) ? address_check::none : address_check::lookup;
  }
};

} // namespace cafmq

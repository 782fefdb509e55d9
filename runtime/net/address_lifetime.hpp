#pragma once

#include <chrono>
#include <string_view>

#include "runtime/net/certificate.hpp"
#include "runtime/net/dial.hpp"

namespace cafmq {

/// How long an address is taken to lead to the process that was dialed there, while that responds.
///
/// Only a dial, with its TLS handshake, shows that the address has moved to another process. That
/// is common for a name. When an IP address moves, its connections end, except behind NAT.
inline std::chrono::seconds address_lifetime(std::string_view address) {
  const auto target = parse_address(address);
  if (target && is_ip_address(target->host)) return std::chrono::minutes{10};
  return std::chrono::seconds{10};
}

} // namespace cafmq

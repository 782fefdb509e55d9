#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "messages/address_pattern.hpp"

namespace cafmq {

// A load balancer names its client before the client's first byte (HAProxy: proxy-protocol.txt).
//
//   version 1  "PROXY TCP4 source destination source-port destination-port\r\n", up to 107 bytes
//   version 2  at  bytes  field, big-endian
//               0     12  signature
//              12      1  0x20: the balancer's own connection; 0x21: a client's
//              13      1  0x11: TCP over IPv4; 0x21: TCP over IPv6
//              14      2  length of the rest: both addresses, both ports, and options

/// Of version 2. Balancers add a few hundred bytes of options.
inline constexpr std::size_t proxy_header_bytes_max = 4'096;

struct proxy_header {
  enum class kind : std::uint8_t { incomplete, absent, malformed, complete };

  kind state = kind::incomplete;
  std::size_t bytes = 0;
  std::optional<ip_address> source{}; ///< nothing: a health check, or not TCP
  std::uint16_t port = 0;
};

/// `start`: all bytes of a connection so far.
proxy_header read_proxy_header(std::string_view start);

} // namespace cafmq

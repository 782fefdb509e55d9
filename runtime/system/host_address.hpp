#pragma once

#include <string>

namespace cafmq {

/// The IPv4 address that message ids and records hold for a broker at `host`, which is an address
/// or a name. A host without one gets its `reserved_address_of`. May wait for DNS.
std::string ipv4_of_host(const std::string& host);

/// Whether a message id with this IPv4 `address` points to a broker at `host`. May wait for DNS.
bool is_host_of_id(const std::string& host, const std::string& address);

/// The address that Apache RocketMQ would take as brokerIP1: a public IPv4 address, else a private
/// one, else an IPv6 address in brackets. Bridges and tunnels come after those, and loopback last.
std::string own_address();

/// Whether an interface has an IPv6 address, so that a socket can listen on `::`.
bool has_ipv6();

} // namespace cafmq

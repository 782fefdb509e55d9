#pragma once

#include <string>

namespace cafmq {

/// The IPv4 address that message ids and records hold for a broker at `host`, which is an address
/// or a name. A host without one gets a reserved address (240.0.0.0/5) made from its text, so that
/// the ids of two brokers differ. May wait for DNS.
std::string ipv4_of_host(const std::string& host);

/// The address that Apache RocketMQ would take as brokerIP1: a public IPv4 address, else a private
/// one, else an IPv6 address in brackets. Bridges and tunnels come after those, and loopback last.
std::string own_address();

/// Whether an interface has an IPv6 address, so that a socket can listen on `::`.
bool has_ipv6();

} // namespace cafmq

#pragma once

#include <cstdint>
#include <string_view>

namespace cafmq {

/// Message ids hold an IPv4 address. Where that of a broker is unknown, because `host` is a name or
/// an IPv6 address, they hold this one from 240.0.0.0/5, so that the ids of two brokers differ.
std::uint32_t reserved_address_of(std::string_view host);

} // namespace cafmq

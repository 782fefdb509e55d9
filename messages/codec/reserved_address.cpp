#include "messages/codec/reserved_address.hpp"

#include "messages/codec/crc32.hpp"

namespace cafmq {

std::uint32_t reserved_address_of(std::string_view host) {
  return 0xF0000000U
         | crc32({reinterpret_cast<const std::uint8_t*>(host.data()), host.size()}) >> 5;
}

} // namespace cafmq

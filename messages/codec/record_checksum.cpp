#include "messages/codec/record_checksum.hpp"

#include <isa-l/crc.h>
#include <utility>

#include "messages/codec/big_endian.hpp"

namespace cafmq {

namespace {

constexpr std::uint64_t checksum_marker = std::uint64_t{0xCAF3'0001} << 32;
constexpr std::size_t checksum_before_body = 8 + 4; // the field, and the body's length

std::size_t body_begin(std::span<const std::uint8_t> bytes, const record_view& record) {
  return static_cast<std::size_t>(reinterpret_cast<const std::uint8_t*>(record.body.data())
                                  - bytes.data());
}

std::uint32_t crc32c(std::span<const std::uint8_t> bytes, std::uint32_t seed) {
  // ISA-L only reads the buffer.
  return crc32_iscsi(const_cast<std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()), seed);
}

/// The body's length needs no CRC, because all lengths must add up to the size.
std::uint64_t checksum_of(std::span<const std::uint8_t> bytes, const record_view& record) {
  const auto body = body_begin(bytes, record);
  const auto whole = bytes.first(static_cast<std::size_t>(record.size));
  const auto head = crc32c(whole.first(body - checksum_before_body), ~0U);
  return checksum_marker | crc32c(whole.subspan(body + record.body.size()), head);
}

} // namespace

bool has_checksum(std::span<const std::uint8_t> bytes, const record_view& record) {
  return bytes[body_begin(bytes, record) - checksum_before_body] != 0;
}

bool matches_checksum(std::span<const std::uint8_t> bytes, const record_view& record) {
  const auto* field = bytes.data() + body_begin(bytes, record) - checksum_before_body;
  return !has_checksum(bytes, record)
         || load_big_endian<std::uint64_t>(field) == checksum_of(bytes, record);
}

void write_checksum(std::span<std::uint8_t> bytes, const record_view& record) {
  store_big_endian(bytes.data() + body_begin(bytes, record) - checksum_before_body,
                   checksum_of(bytes, record));
}

/// It reads three fields and not the whole record, because this runs for each delivery.
byte_block without_checksums(std::vector<std::uint8_t> records) {
  constexpr std::size_t flags_at = 36, field_with_ipv4 = 76, more_with_ipv6 = 12;
  for (std::span rest{records}; rest.size() >= record_fixed_bytes_v1;) {
    const auto size = static_cast<std::size_t>(record_size(rest));
    const auto flags = load_big_endian<std::int32_t>(rest.data() + flags_at);
    auto at = field_with_ipv4;
    for (const auto host : {sys_flag::born_host_v6, sys_flag::store_host_v6})
      if ((flags & host) != 0) at += more_with_ipv6;
    if (size > rest.size() || size < at + checksum_before_body) break;
    if (rest[at] != 0) store_big_endian(rest.data() + at, std::uint64_t{0});
    rest = rest.subspan(size);
  }
  return byte_block{std::move(records)};
}

} // namespace cafmq

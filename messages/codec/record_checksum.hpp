#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

// The checksum of a stored record takes the 8 bytes of its prepared transaction offset, which no
// broker reads from a log and none copies into another record (decision 0039):
//
//   marker 4, whose first byte no log position has
//   CRC-32C of the bytes before the field and those behind the body, not inverted 4
//
// It covers the body's CRC, and through that the body. `check_record` verifies it.

/// False for drafts, and for what Apache's broker and releases before 1.3 have stored.
bool has_checksum(std::span<const std::uint8_t> bytes, const record_view& record);
/// True also for a record without one.
bool matches_checksum(std::span<const std::uint8_t> bytes, const record_view& record);
/// `record` was parsed from `bytes`, and will not change any more.
void write_checksum(std::span<std::uint8_t> bytes, const record_view& record);

/// Verified records as clients get them, with a prepared transaction offset of 0.
byte_block without_checksums(std::vector<std::uint8_t> records);

} // namespace cafmq

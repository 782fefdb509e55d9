#pragma once

#include <caf/expected.hpp>
#include <cstdint>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// Whole records that lie side by side in a pulled block, bytes `begin..end`.
struct batch_part {
  std::uint32_t begin = 0;
  std::uint32_t end = 0;
  std::int32_t count = 0; ///< records

  std::int64_t bytes() const { return end - begin; }
  bool empty() const { return begin == end; }
  bool operator==(const batch_part&) const = default;
};

/// The records of one pull. Messages that the broker filtered out leave gaps in the offsets.
struct record_run {
  queue_offset first;
  queue_offset last;
  byte_block records;
  batch_part all;
};

/// Checks the sizes and offsets of a pulled block, which may be empty. Error: store_corrupt when it
/// is no run of records with growing offsets from `from` on.
caf::expected<record_run> read_run(const byte_block& records, queue_offset from);

// What follows is for blocks that `read_run` has accepted, and for parts of them.

/// The next records of a part, at most `count_max`.
batch_part front_of(const byte_block& records, const batch_part& part, std::int32_t count_max);

/// The records of a part with smaller offsets than `offset`.
batch_part part_before(const byte_block& records, const batch_part& part, queue_offset offset);

/// The queue offset of the record that begins at byte `at`.
queue_offset offset_at(const byte_block& records, std::uint32_t at);

/// A copy of one record, so that it can outlive its block; empty when the part has no such record.
byte_block copy_record(const byte_block& records, const batch_part& part, queue_offset offset);

} // namespace cafmq

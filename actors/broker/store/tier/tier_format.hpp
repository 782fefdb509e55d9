#pragma once

#include <compare>
#include <functional>
#include <optional>
#include <string_view>

#include "actors/broker/store/tier/tier_catalog.hpp"
#include "messages/byte_block.hpp"

namespace cafmq {

// The objects of a tier. Each is a row of frames, and each frame is fetched on its own.
//
//   frame         CRC 4, compression 1 (0: none), contents. The CRC also covers the object's name
//                 and the frame's place, so a response with other bytes is noticed
//   data object   blocks: unchanged records of one queue with consecutive offsets
//   index object  the table (`range_table`), one slot per page, the pages
//   slot          where a page is: place 8, bytes 8
//   page          hash of a key or of a log position 4, block number 4; repeated
//   catalog       one frame: `tier_catalog`, and in the bucket the metadata. What release 1.2 lacks
//                 comes last; in its catalogs, a queue includes what waits
//
// Tables and catalogs begin with a format number. Their numbers are LEB128; the others are
// big-endian.

inline constexpr std::int64_t frame_header_bytes = 5;
inline constexpr std::int64_t page_slot_bytes = frame_header_bytes + 16;
inline constexpr std::size_t page_entry_bytes = 8;

struct tier_block {
  queue_offset first{};
  std::int64_t object = 0;
  std::int64_t at = 0;
  std::int64_t bytes = 0;
  wall_time_ms oldest = 0;
  wall_time_ms newest = 0;
};

/// Where the messages of a range are.
struct range_table {
  /// A queue of the catalog has one even without messages here, which allows a binary search.
  struct section {
    local_queue queue;
    queue_offset first{};
    queue_offset end{};
    std::int64_t first_block = 0;
    std::int64_t block_count = 0;
  };
  std::vector<section> sections; ///< sorted
  std::vector<tier_block> blocks;

  const section* find(const local_queue& queue) const;
  std::span<const tier_block> blocks_of(const section& of) const {
    return std::span{blocks}.subspan(static_cast<std::size_t>(of.first_block),
                                     static_cast<std::size_t>(of.block_count));
  }
};

enum class frame_kind : std::uint8_t { block, table, plain };

struct frame_address {
  std::string object;
  std::int64_t at = 0;
  std::int64_t bytes = 0;
  frame_kind kind = frame_kind::plain;

  auto operator<=>(const frame_address&) const = default; // NOLINT(modernize-use-nullptr)
};

inline frame_address table_address(const tier_range& range) {
  return {range.index_name(), 0, range.table_bytes, frame_kind::table};
}
inline frame_address block_address(const tier_range& range, const tier_block& block) {
  return {range.object_name(block.object), block.at, block.bytes, frame_kind::block};
}
/// False once the catalog has ceased to list the block's object.
inline bool has_object(const tier_range& range, const tier_block& block) {
  return block.object < std::ssize(range.object_bytes)
         && range.object_bytes[static_cast<std::size_t>(block.object)] > 0;
}
inline frame_address slot_address(const tier_range& range, std::int64_t page) {
  return {range.index_name(), range.table_bytes + page * page_slot_bytes, page_slot_bytes};
}
/// nullopt: the slot is malformed.
std::optional<frame_address> page_address(const tier_range& range, std::string_view slot);

/// A checked and decoded frame.
struct tier_frame {
  std::string contents; ///< empty for a table
  range_table table;
  std::vector<std::uint32_t> records; ///< where those of a block begin

  std::span<const std::uint8_t> record(std::size_t number) const;
  std::int64_t memory_bytes() const;
};

/// Adds a frame to the object of this name. Plain ones are not compressed.
void append_frame(byte_block::bytes& object, std::string_view name, std::string_view contents,
                  frame_kind kind);
/// Trusts nothing in `bytes`. nullopt: they are corrupt, or of a later format. So for all decoders.
std::optional<tier_frame> decode_frame(const frame_address& address, std::string_view bytes);

/// Visits the intact blocks of a data object without its index: a frame ends where its CRC fits.
/// Returns the first part that is no such block.
std::optional<frame_address>
for_each_block(const std::string& name, std::string_view object,
               const std::function<void(const frame_address&, const tier_frame&)>& visit);
/// Sets `table_bytes` and `pages` by the index object of the range, unless that is corrupt.
void measure_index(tier_range& range, std::string_view object);

std::string encode_table(const range_table& table);
/// In the log, name and metadata are empty.
byte_block encode_catalog(const saved_catalog& saved);
std::optional<saved_catalog> decode_catalog(const std::string& name, std::string_view bytes);

std::uint32_t lookup_hash(log_position position);
/// `key_hash`: as in the key index.
std::uint32_t lookup_hash(std::int32_t key_hash);

inline constexpr const char* catalog_folder = "catalog";

/// `catalog/<lineage>-<sequence>-<writer>`
struct catalog_name {
  std::string lineage;
  std::int64_t sequence = 0;
  std::string writer;
};
std::string name_of(const tier_catalog& catalog);
std::optional<catalog_name> parse_catalog_name(std::string_view name);
/// Of the catalog that was to list `<lineage>/<sequence>-...` first. nullopt: another kind of name.
std::optional<std::int64_t> sequence_of_object(std::string_view name);

} // namespace cafmq

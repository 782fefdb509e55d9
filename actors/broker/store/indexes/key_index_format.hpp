#pragma once

#include "actors/broker/store/indexes/key_index.hpp"
#include "messages/codec/big_endian.hpp"

// The layout that `index_file` describes.

namespace cafmq::index_format {

inline constexpr std::int64_t header_bytes = 40, slot_bytes = 4, entry_bytes = 20;
inline constexpr std::int64_t seconds_in_entry = 12, older_in_entry = 16;
inline constexpr std::int32_t slots_per_page = 1024, entries_per_block = 256;

inline std::int64_t slot_at(std::int32_t slot) { return header_bytes + slot_bytes * slot; }

inline std::int64_t entry_at(const key_index_config& config, std::int32_t number) {
  return slot_at(config.slots) + entry_bytes * number;
}

// The blocks of `index_checksums`.
inline std::size_t block_of_slot(std::int32_t slot) {
  return static_cast<std::size_t>(slot / slots_per_page);
}

inline std::size_t slot_blocks(const key_index_config& config) {
  return block_of_slot(config.slots - 1) + 1;
}

inline std::size_t block_of_entry(const key_index_config& config, std::int32_t number) {
  return slot_blocks(config) + static_cast<std::size_t>((number - 1) / entries_per_block);
}

/// A corrupt hash may be negative.
inline std::int32_t slot_of(const key_index_config& config, std::int32_t hash) {
  return (hash & INT32_MAX) % config.slots;
}

struct file_header {
  wall_time_ms begin_time = 0;
  wall_time_ms end_time = 0;
  std::int64_t begin_position = 0;
  std::int64_t end_position = 0;
  std::int32_t used_slots = 0;
  std::int32_t count = 0; ///< the number of the next entry; 0 in a new file
};

inline file_header decode_header(const std::uint8_t* from) {
  return {load_big_endian<std::int64_t>(from),      load_big_endian<std::int64_t>(from + 8),
          load_big_endian<std::int64_t>(from + 16), load_big_endian<std::int64_t>(from + 24),
          load_big_endian<std::int32_t>(from + 32), load_big_endian<std::int32_t>(from + 36)};
}

inline index_chain::entry decode_entry(const std::uint8_t* from) {
  return {load_big_endian<std::int32_t>(from), load_big_endian<std::int64_t>(from + 4),
          load_big_endian<std::int32_t>(from + seconds_in_entry),
          load_big_endian<std::int32_t>(from + older_in_entry)};
}

} // namespace cafmq::index_format

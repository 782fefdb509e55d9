#pragma once

#include "actors/broker/store/indexes/consume_queue.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/read_lease.hpp"

// The layout that `queue_unit` describes.

namespace cafmq::unit_format {

inline void encode(std::uint8_t* to, const queue_unit& unit) {
  store_big_endian(to, unit.position.value);
  store_big_endian(to + 8, unit.size);
  store_big_endian(to + 12, unit.tags_code);
}

inline queue_unit decode(const std::uint8_t* from) {
  return {{load_big_endian<std::int64_t>(from)},
          load_big_endian<std::int32_t>(from + 8),
          load_big_endian<std::int64_t>(from + 12)};
}

inline bool is_valid(const queue_unit& unit) { return unit.position.value >= 0 && unit.size > 0; }

} // namespace cafmq::unit_format

#pragma once

#include <optional>

#include "actors/broker/store/store_contents.hpp"
#include "messages/message_filter.hpp"

namespace cafmq {

// The units of a consume queue have no checksum, so their records vouch for them. Any thread may
// call these functions.

/// The unit that a verified record has. It keeps the tags code of `stored` where the record cannot
/// prove another one.
queue_unit unit_of(const store_contents& contents, std::span<const std::uint8_t> bytes,
                   const record_view& record, const queue_unit& stored);

/// D33: compares `stored`, the unit at `offset`, with the log. A corrupt unit is corrected, and a
/// corrupt record is noted for repair. Returns the unit of an intact record; nullopt: it is
/// corrupt, lost or expired. Unless `found_at` says where the record is, this may read the log from
/// the queue's previous record on.
std::optional<queue_unit> verify_unit(const store_contents& contents, const stored_queue& queue,
                                      queue_offset offset, const queue_unit& stored,
                                      std::optional<log_position> found_at = {});

/// Whether a unit that the filter refuses may be a corrupt one of a wanted message: it is invalid,
/// or one bit away from a wanted tag. The scan finds other corruption.
bool may_hide_wanted_tag(const message_filter& filter, const queue_unit& unit);

} // namespace cafmq

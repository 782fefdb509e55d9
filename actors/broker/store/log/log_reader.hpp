#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>

#include "actors/broker/store/store_contents.hpp"
#include "messages/replication.hpp"

namespace cafmq {

// What slaves are told of a log, and how they get it. For any thread; some of it reads the disk.

/// What can be copied of the log.
log_extent extent_of(const store_contents& contents);

/// Up to where two logs are equal by their epochs: the end of the last epoch that both have, in the
/// one that ends it first. -1: they have none in common.
log_position common_end(const log_extent& one, const log_extent& other);

/// The CRC of the `bytes` before `end`; 0 when they are not there.
std::uint32_t crc_before(const store_contents& contents, log_position end, std::int32_t bytes);

/// How many of the `bytes` before `end` are whole, sound records without a gap: fewer where the
/// disk has damaged some. 0, unless they are in one file.
std::int32_t sound_before(const store_contents& contents, log_position end, std::int32_t bytes);

/// How this log compares to the one of the member that asks. The reign is the caller's.
followed_log compare(const store_contents& contents, const log_extent& with);

/// The log from `from` on, at most `bytes_max` unless one record or send is longer. Errors:
/// message_not_found, when the log begins later; invalid_parameter, when no record begins there.
caf::expected<log_piece> read_log(const store_contents& contents, log_position from,
                                  std::int32_t bytes_max);

/// The first sound records in `begin`..`end`, without a gap between them. Error: message_not_found.
caf::expected<log_piece> read_records(const store_contents& contents, log_position begin,
                                      log_position end);

/// Whether an intact record or blank begins at `position`.
bool is_sound_at(const store_contents& contents, log_position position);

/// Calls `visit` for the intact records from `from` up to `end`, until it refuses one, and `found`
/// for corrupt bytes that are not known yet. Returns where to continue. A record or blank begins at
/// `from`, unless it has expired.
log_position
for_each_logged(const store_contents& contents, log_position from, log_position end,
                body_check check,
                const std::function<bool(std::span<const std::uint8_t>, const record_view&)>& visit,
                const std::function<void(const log_gap&)>& found);

} // namespace cafmq

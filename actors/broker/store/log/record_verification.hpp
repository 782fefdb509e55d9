#pragma once

#include <cassert>

#include "messages/codec/record.hpp"

// When a record counts as intact: for recovery, the background scan, replication, the offline tools
// and backups. `log_behind` finds where the log continues after one that does not.

namespace cafmq {

/// Whether it is a record, and states the position where it was found. A copy inside the body of
/// another message does not.
inline bool is_record_at(const checked_record& checked, log_position at) {
  return checked.kind == record_kind::valid && checked.record.position == at;
}

/// Whether `bytes` begin with the record of this position, and it matches its checksums.
inline bool is_intact_at(std::span<const std::uint8_t> bytes, log_position at) {
  return is_record_at(check_record(bytes, body_check::crc), at);
}

/// Whether a power failure has cut off the end of the record that `bytes` begin with. Pre: it is
/// valid.
inline bool has_torn_end(const checked_record& checked, std::span<const std::uint8_t> bytes) {
  assert(checked.kind == record_kind::valid);
  return is_torn(checked.record, bytes.subspan(static_cast<std::size_t>(checked.size)));
}

} // namespace cafmq

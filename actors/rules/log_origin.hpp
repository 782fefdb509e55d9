#pragma once

#include <cstdint>
#include <string>

#include "messages/codec/crc32.hpp"

namespace cafmq {

/// A log id as a number, for `describe_election`. It is never 0.
inline std::int64_t log_fingerprint(const std::string& log_id) {
  return std::int64_t{1}
         + crc32({reinterpret_cast<const std::uint8_t*>(log_id.data()), log_id.size()});
}

/// Whether a master has begun the log of a slave, and has given it up for another one since. A log
/// has the id of the store that began it.
inline bool has_abandoned_log(const std::string& store_id, const std::string& own_log,
                              std::int64_t slave_fingerprint) {
  return own_log != store_id && log_fingerprint(store_id) == slave_fingerprint;
}

} // namespace cafmq

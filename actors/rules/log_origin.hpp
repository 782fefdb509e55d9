#pragma once

#include <string>

namespace cafmq {

/// Whether a master has begun the log of a slave, and has given it up for another one since. A log
/// has the id of the store that began it.
inline bool has_abandoned_log(const std::string& store_id, const std::string& own_log,
                              const std::string& slave_log) {
  return own_log != store_id && store_id == slave_log;
}

} // namespace cafmq

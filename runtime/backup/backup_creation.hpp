#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "runtime/backup/backup_catalog.hpp"

namespace cafmq::backup {

/// The file of `broker.plainAclFile` in a restored store. No broker reads it there.
inline constexpr const char* saved_acl_path = "saved/plain_acl.yml";

struct backup_request {
  std::string store;
  std::string acl_file{}; ///< outside the store; empty: none
  std::function<wall_time_ms()> clock;
  /// Returns when the broker has saved the offsets and pops that it had acknowledged before the
  /// backup began. The log is copied before this call. Empty: there is nothing to wait for.
  std::function<void()> await_offsets{};
  progress_callback progress{};
};

struct created_backup {
  named_backup backup;
  std::int64_t copied_bytes = 0; ///< the location had the rest
  /// The first corrupt record of each file that was read. The backup holds them as they are.
  std::map<std::string, log_position> corrupt{};
};

/// Adds a backup of a running or stopped broker to `location`. After an interruption or an error,
/// the earlier backups are unchanged, and the next call reuses what was copied. Errors: those of
/// `take_snapshot`; invalid_parameter if the location belongs to another store; store_locked.
caf::expected<created_backup> create_backup(const backup_request& request,
                                            object_location& location);

} // namespace cafmq::backup

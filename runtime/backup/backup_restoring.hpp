#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>

#include "runtime/backup/backup_catalog.hpp"

namespace cafmq::backup {

/// The checks of `restore_backup` that come before its first write. Errors: as there.
caf::expected<void> check_restore(object_location& location, const named_backup& backup,
                                  const std::string& root);

/// Makes the folder `root` a store with the contents of `backup`, and returns how many bytes it
/// fetched. The folder must be missing, hold no file, or hold an unfinished restore of the same
/// backup, which is then continued. No broker starts on an unfinished restore.
///
/// With a `clock`, the store gets the settings by which all retentions count from the restore.
///
/// Errors: invalid_parameter if the folder holds anything else, which stays unchanged;
/// store_corrupt, with the name of the missing or damaged chunk; store_locked; io_error.
caf::expected<std::int64_t> restore_backup(object_location& location, const named_backup& backup,
                                           const std::string& root,
                                           const progress_callback& progress,
                                           const std::function<wall_time_ms()>& clock = {});

} // namespace cafmq::backup

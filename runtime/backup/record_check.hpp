#pragma once

#include <optional>

#include "runtime/backup/store_snapshot.hpp"

namespace cafmq::backup {

/// Verifies the records of a log segment or a retained file, and returns the log position of the
/// first corrupt one. Other files have none. `is_last`: the broker may be writing its end. Error:
/// io_error.
caf::expected<std::optional<log_position>> find_corrupt_record(const snapshot_file& file,
                                                               bool is_last);

} // namespace cafmq::backup

#pragma once

#include <caf/expected.hpp>
#include <optional>
#include <span>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

// Retained files are repaired in place, so readers that have mapped one see the result. Any thread
// may call these functions.

/// Rewrites the index of the file that begins at `begin` from its records, if it fails its
/// checksum. `end`: of the file's range, as far as it is known. Returns whether it has; a file that
/// lacks records stays as it is.
bool repair_retained_index(const store_contents& contents, log_position begin,
                           std::optional<log_position> end);
/// The same for all files, before they are loaded. Returns their paths.
std::vector<std::string> repair_retained_indexes(const store_contents& contents);

/// Notes the corrupt records from `begin` up to `end` for repair. Returns the bytes that it has
/// read.
std::int64_t verify_retained(const store_contents& contents, log_position begin, log_position end);

/// As `heal`, for one retained record.
caf::expected<log_position> restore_retained_record(const store_contents& contents, log_position at,
                                                    std::span<const std::uint8_t> record);

} // namespace cafmq

#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

// D24: what a replica removes from its log to follow another one is first set aside in this folder.
// A file is a run of log bytes or a retained file. Its name is `STORETIME-POSITION`, of its first
// record, and ends in `.unacknowledged` if this replica did not know it to be acknowledged.

struct store_contents;

inline constexpr const char* truncated_folder = "truncated";

/// Sets aside records, the first of which is of the position `first`. Error: io_error.
caf::expected<void> set_aside_records(store_contents& contents, log_position first,
                                      std::span<const std::uint8_t> records, bool was_acknowledged);
/// Sets aside the log from `begin` to `end`. The segments after the first one must be deleted
/// afterwards, not overwritten, because they may share their bytes with the copy. Error: io_error.
caf::expected<void> set_aside_end(store_contents& contents, log_position begin, log_position end,
                                  bool was_acknowledged);
/// Sets aside all segments and retained files, which must be deleted afterwards. Error: io_error.
caf::expected<void> set_aside_all(store_contents& contents, log_position end,
                                  bool was_acknowledged);

/// Whether the log from `begin` to `end` changes a topic, a group or a setting, or resets a group.
bool has_operator_changes(const store_contents& contents, log_position begin, log_position end);

struct truncated_file {
  std::string path; ///< in the store
  wall_time_ms stored = 0;
  bool was_acknowledged = true;
  log_position position{};
};
/// In the order of their first records. Error: io_error.
caf::expected<std::vector<truncated_file>> truncated_files(const store_directory& directory);

/// A crash makes a replica forget its last minute of acknowledgements. So this removes the suffix
/// `.unacknowledged` from the files that one of these lossy cuts has caused. Error: io_error.
caf::expected<void> mark_truncated_by(store_contents& contents, const std::vector<log_cut>& cuts);

/// Calls `visit` for each intact record in such a file.
void for_each_truncated(std::span<const std::uint8_t> bytes,
                        const std::function<void(const record_view&)>& visit);

} // namespace cafmq

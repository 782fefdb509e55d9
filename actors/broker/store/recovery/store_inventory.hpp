#pragma once

#include <caf/expected.hpp>
#include <string>
#include <vector>

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

// D25: compares a store with its manifest.

/// Before recovery: refuses a store that lacks a file which cannot be rebuilt, and restores epochs
/// and deletions. Clears `manifest.synced` if the log has changed since, for example under another
/// release. Returns a sentence for each thing that it restored or accepted. Errors: store_corrupt,
/// io_error.
caf::expected<std::vector<std::string>> check_inventory(store_contents& contents,
                                                        store_manifest& manifest, wall_time_ms now,
                                                        bool has_crashed);

/// After the log was read: the folder of a queue or of the index that lacks entries; empty if none
/// does.
std::string incomplete_folder(const store_contents& contents,
                              const store_checkpoint_contents& expected);

/// Whether the files of the key index reach as far as they did at the checkpoint.
bool has_listed_keys(const store_contents& contents, const store_checkpoint_contents& expected);

/// A log is truncated where an epoch starts, so an old copy of a segment has another record there
/// than its queue says. It follows the recovery of the queues. Error: as `incomplete_store`.
caf::error check_epoch_starts(const store_contents& contents, log_position synced_end);

/// Queues whose messages have all expired continue at their former offsets. Error: io_error.
caf::expected<void> restore_expired_queues(store_contents& contents,
                                           const store_checkpoint_contents& expected);

/// Whether the record in `place` was written completely, and has a flipped bit. A torn one lacks
/// its end or a sector.
bool is_corrupt_in_place(const segmented_log& log, const log_gap& place);

} // namespace cafmq

#pragma once

#include "actors/broker/store/store_contents.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

// Catalogs are records in queue 1 of the metadata topic, framed like snapshots of the metadata. So
// the newest one is retained, replicated, repaired and backed up as these are.

const local_queue& catalog_queue();

/// A record of the metadata topic.
local_send metadata_batch(queue_id queue, std::string_view body, wall_time_ms now);

/// The records of a snapshot that will begin at offset `first`. `former`: where the last one began.
std::vector<std::string> snapshot_bodies(std::string_view text, queue_offset first,
                                         queue_offset former, std::int64_t epoch,
                                         const store_config& config);

struct logged_catalog {
  tier_catalog catalog;
  queue_offset first = no_offset;
  log_position position{}; ///< of its last record
};
/// The newest intact one that begins after `known` and ends before `end`.
std::optional<logged_catalog> read_catalog(const store_contents& contents, queue_offset known,
                                           queue_offset end);

} // namespace cafmq

#pragma once

#include "actors/broker/store/tier/tier_tools.hpp"

namespace cafmq {

// A new store from a tier. These functions block, and change nothing in the tier.

/// The lineages that have objects, by their first upload.
std::vector<std::string> lineages_in(const object_listing& all);

/// Adds what the catalog's lineage has uploaded after it, by reading those objects whole. Without a
/// name, `saved` is no catalog: it only lists the lineages whose objects count. A topic that it
/// does not know gets the longest retention. Returns a sentence for each such topic and each
/// corrupt object. Errors: io_error, store_corrupt.
caf::expected<std::vector<std::string>> add_later_uploads(object_store& objects,
                                                          saved_catalog& saved, wall_time_ms now);

/// Makes a store with the catalog's messages, topics, groups and offsets, in a lineage of its own.
/// Errors: invalid_parameter, if the directory has a log; io_error, store_corrupt.
caf::expected<void> rebuild_store(store_directory& directory, const store_config& config,
                                  const saved_catalog& saved, wall_time_ms now);

} // namespace cafmq

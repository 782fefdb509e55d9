#pragma once

#include "actors/broker/store/store_directory.hpp"
#include "actors/broker/store/tier/object_store.hpp"
#include "actors/broker/store/tier/tier_catalog.hpp"
#include "config/store_config.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

// For tools. These functions block, so the object store must call back from another thread or at
// once.

/// The newest copy of each lineage, the most recent first, but empty ones last. Errors: io_error,
/// store_corrupt.
caf::expected<std::vector<saved_catalog>> list_catalogs(object_store& objects);

struct tier_report {
  std::int64_t objects = 0;
  std::int64_t messages = 0;
  std::vector<std::string> problems;
};
/// Reads and checks all objects of the catalog, and visits the messages that it lists. Error:
/// io_error.
caf::expected<tier_report> verify_tier(object_store& objects, const tier_catalog& catalog,
                                       const std::function<void(const record_view&)>& visit = {});

/// Of a stopped store; after a crash it may be an older one. Errors: io_error, store_corrupt.
caf::expected<tier_catalog> stored_catalog(store_directory& directory, const store_config& config);

/// Makes a store with the catalog's messages, topics, groups and offsets. Its objects count as
/// inherited. Errors: invalid_parameter, if the directory has a log; io_error, store_corrupt.
caf::expected<void> rebuild_store(store_directory& directory, const store_config& config,
                                  const saved_catalog& saved, wall_time_ms now);

} // namespace cafmq

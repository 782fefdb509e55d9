#pragma once

#include <future>

#include "actors/broker/store/store_directory.hpp"
#include "actors/broker/store/tier/tier_location.hpp"
#include "config/store_config.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

// For tools. These functions block, so the object store must call back from another thread or at
// once. They change nothing in the tier, so its broker may run.

template <class T, class Request>
caf::expected<T> await_objects(Request request) {
  const auto promise = std::make_shared<std::promise<caf::expected<T>>>();
  auto result = promise->get_future();
  request([promise](caf::expected<T> response) { promise->set_value(std::move(response)); });
  return result.get();
}

caf::expected<object_listing> list_objects(object_store& objects, const std::string& folder);
caf::expected<byte_block> get_object(object_store& objects, const std::string& name,
                                     std::int64_t bytes);

struct found_catalogs {
  /// The newest intact one of each lineage, the most recent first, but empty ones last.
  std::vector<saved_catalog> intact;
  std::vector<std::string> corrupt; ///< newer ones
};
/// With a name, only that catalog. Error: io_error.
caf::expected<found_catalogs> list_catalogs(object_store& objects, const std::string& name = {});

struct tier_report {
  std::int64_t objects = 0;
  std::int64_t messages = 0;
  std::vector<std::string> problems;
  std::vector<std::string> notes;
};
/// Checks all that a rebuild needs: the location, the lineage's newest catalog there, and all
/// objects of `catalog`. One that a newer catalog has dropped is no problem. Error: io_error.
caf::expected<tier_report> verify_tier(object_store& objects, const tier_catalog& catalog);

/// Of a stopped store; after a crash it may be an older one. Errors: io_error, store_corrupt.
caf::expected<tier_catalog> stored_catalog(store_directory& directory, const store_config& config);

} // namespace cafmq

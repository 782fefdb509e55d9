#pragma once

#include <optional>

#include "actors/broker/store/store_contents.hpp"
#include "actors/broker/store/tier/tier_cache.hpp"
#include "config/tier_options.hpp"

namespace cafmq {

// Whether a location holds the tier of a log (decision 0040). The tier's id is its first lineage,
// which each catalog names, in the log and in the bucket; and each catalog names the log's id.

using object_listing = std::vector<object_store::listed_object>;

/// The newest `count` catalogs of each lineage among `listed`, the highest sequence number first.
object_listing newest_catalogs(const object_listing& listed, std::size_t count = 1);

/// The names of the objects that the catalog needs, with their sizes.
std::map<std::string, std::int64_t> objects_of(const tier_range& range);
std::map<std::string, std::int64_t> objects_of(const tier_catalog& catalog);

bool is_given_up(const tier_catalog& catalog, const std::string& object);
bool is_given_up(const give_up_list& list, const std::string& object);

struct location_query {
  std::shared_ptr<const tier_catalog> catalog;
  std::string log_id{}; ///< counts while the tier has no catalog of this log
  give_up_list give_up{};
  bool has_lost_catalog = false; ///< the log has had a tier, and cannot say which
};

struct location_verdict {
  std::string problem{};  ///< empty: it is the log's tier, or may become it
  bool is_unused = false; ///< it has no catalog yet
  /// The frame that was read first, and why that failed.
  std::optional<std::pair<frame_address, caf::error>> failed_read{};
};

/// The location must hold the newest upload, so an outdated copy of the tier is refused, too. That
/// usually takes one small read. `objects` must outlive the call of `done`, which `post` runs.
void locate_tier(object_store& objects, location_query query, task_poster post,
                 object_store::callback<location_verdict> done);

/// For the writer: the log has a tier, and this replica is not told where.
bool lacks_tier_location(const store_contents& contents);
/// Makes that the problem of the store. Pre: no location is set.
void report_missing_location(const store_contents& contents);

/// No segment after this position may leave the disk: the location was not seen to have it.
log_position deletable_until(const store_contents& contents);

} // namespace cafmq

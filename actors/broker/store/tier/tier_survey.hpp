#pragma once

#include "actors/broker/store/tier/tier_expiry.hpp"
#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

// A master compares its catalog with the listing of the whole tier.

/// The objects that the catalog needs, and that are absent or too short; with their sizes.
std::map<std::string, std::int64_t> missing_objects(const tier_catalog& catalog,
                                                    const object_listing& all);

/// Those of `missing` that an earlier lineage has written, and that its successor in the tier has
/// deleted since. `others`: the newest catalog of each other lineage.
std::set<std::string> deleted_by_others(const tier_catalog& catalog,
                                        const std::map<std::string, std::int64_t>& missing,
                                        const std::vector<tier_catalog>& others);

/// What may be deleted now, in the store's own lineage and in those that it was granted. The
/// catalog before the newest stays. Only for a confirmed `catalog` whose copy the tier has.
std::vector<std::string> find_garbage(const tier_catalog& catalog, const object_listing& all,
                                      const tier_policy& policy);

/// Without another catalog, `find_garbage` finds more only when this has changed.
std::int64_t elapsed_waits(const tier_catalog& catalog, const tier_policy& policy);

} // namespace cafmq

#pragma once

#include "actors/broker/store/sealed/pending_rules.hpp"
#include "actors/broker/store/tier/tier_cache.hpp"

namespace cafmq {

/// What a master knew at one moment. The tier goes by it until the next round of retention.
struct tier_policy {
  consumer_positions consumers;
  store_config config;
  clock_jumps clock;
  wall_time_ms now = 0;
  log_position log_end; ///< later records may be of topics that `consumers` lacks
  std::string log_id{};

  /// Whether what became obsolete at that time may be deleted.
  bool has_waited(wall_time_ms since) const {
    const auto delay = config.tiered_store_delete_delay.count();
    return delay == 0 || clock.age(since, now) >= delay;
  }
};

/// All before `end` is obsolete from now on. The list stays short, because a mark may give way to a
/// later one, which prolongs its wait by a quarter at most.
void add_mark(std::vector<obsolete_mark>& marks, std::int64_t end, const tier_policy& policy);
/// How many of the first marks have waited.
std::size_t count_elapsed(const std::vector<obsolete_mark>& marks, const tier_policy& policy);

/// The next catalog by the policy. Deletion has two steps:
///
/// 1. A queue begins at its first range that has not expired, also if that is an earlier one than
///    before. The messages of a queue in a range expire together.
/// 2. What has been expired or deleted for tieredStoreDeleteDelay is forgotten, and the catalog
///    ceases to list the objects that hold nothing else.
///
/// It also takes over the operator's grant and give-up list, and forgets the objects in `gone`. A
/// table that cannot be read delays only what depends on it. One call reads a few tables, so repeat
/// it until nothing changes.
tier_catalog expire_tier(tier_catalog catalog, const store_contents& contents,
                         const tier_policy& policy, tier_access& access,
                         const std::set<std::string>& gone = {});

/// The first step for deleted topics. It needs no object.
void drop_deleted_queues(tier_catalog& catalog, const topic_deletions& deletions, wall_time_ms now);

/// The store continues in a folder of its own, and has no right to delete in the others.
void begin_lineage(tier_catalog& catalog, std::string name);

} // namespace cafmq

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
};

/// The catalog without deleted topics, expired messages, and the objects that hold nothing else. A
/// queue's messages in a range expire together. One call reads a few tables, so repeat it until
/// nothing changes.
tier_catalog expire_tier(tier_catalog catalog, const store_contents& contents,
                         const tier_policy& policy, tier_access& access);

/// The part of it that needs no object.
void drop_deleted_queues(tier_catalog& catalog, const topic_deletions& deletions);

} // namespace cafmq

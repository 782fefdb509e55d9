#pragma once

#include <string_view>

#include "messages/codec/properties.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// DELETE or COMPACTION. A compacted topic keeps the newest message of each key beyond its
/// retention. The key is the whole KEYS property.
inline constexpr const char* cleanup_policy_attribute = "cleanup.policy";
inline constexpr const char* compaction_policy = "COMPACTION";
/// With the value `true`, the message deletes its key. Official clients refuse an empty body.
inline constexpr const char* tombstone_property = "CAFMQ_TOMBSTONE";
/// With the name of a drained broker: an attribute of its target's topic. It is `true` while older
/// values may still arrive from there, so that the tombstones must stay.
inline constexpr std::string_view pending_keys_prefix = "cafmq.awaitsKeysFrom.";

inline bool is_compacted(const topic_config& topic) {
  const auto found = topic.attributes.find(cleanup_policy_attribute);
  return found != topic.attributes.end() && found->second == compaction_policy;
}

inline bool is_tombstone(std::string_view body, std::string_view properties) {
  return body.empty() || find_property(properties, tombstone_property) == "true";
}

} // namespace cafmq

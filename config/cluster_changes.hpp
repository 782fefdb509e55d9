#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "messages/admin/setting_changes.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// A command for all brokers leaves a record of itself on each one that it reaches. From these
// records the others learn what they have missed (decision 0030).

struct cluster_change {
  wall_time_ms time = 0;            ///< the latest one wins
  std::optional<std::string> value; ///< nullopt: back to the default

  bool operator==(const cluster_change&) const = default;
};
/// By setting, or by field of a topic.
using cluster_changes = std::map<std::string, cluster_change>;

std::string write_cluster_changes(const cluster_changes& changes);
/// Malformed entries are left out.
cluster_changes read_cluster_changes(std::string_view text);

/// Takes the changes that are later than its own into `known`, and returns them.
cluster_changes merge_cluster_changes(cluster_changes& known, const cluster_changes& others);
/// A time for a new change: `now`, unless a known change is not earlier.
wall_time_ms time_after(const cluster_changes& known, wall_time_ms now);

inline constexpr const char* cluster_settings_key = "broker.clusterSettings";

/// The part of a request that can hold for a whole cluster.
cluster_changes changes_in(const change_settings& wanted, wall_time_ms time);
/// The assignment that records changes of settings.
std::string cluster_settings_assignment(const cluster_changes& all);

/// Fields of a topic. Any other name is that of an attribute.
namespace topic_field {
inline constexpr const char* read_queues = "readQueueNums";
inline constexpr const char* write_queues = "writeQueueNums";
inline constexpr const char* perm = "perm";
inline constexpr const char* order = "order";
} // namespace topic_field

/// The changes that a topic has recorded.
cluster_changes changes_in(const topic_config& topic);
/// Records changes that the caller applies.
void record_changes(topic_config& topic, const cluster_changes& changes);
/// Records and applies those that the topic has missed. It keeps its read queues, because they may
/// hold unread messages.
void apply_missed_changes(topic_config& topic, const cluster_changes& changes);

} // namespace cafmq

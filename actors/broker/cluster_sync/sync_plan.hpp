#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>

#include "messages/admin/definitions.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/local_group_update.hpp"

namespace cafmq {

/// What a master does to agree with the other brokers of its cluster.
struct sync_plan {
  using request = std::variant<update_topic, local_group_update, change_settings>;

  /// The cluster-wide changes that it has missed, by their subjects: "topic orders".
  std::map<std::string, request> missed;
  /// What only an operator can decide, a sentence each.
  std::set<std::string> disagreements;
  /// What the others know of the starts of groups, and it does not.
  std::map<group_name, group_start> starts{};
};

/// By broker name for masters, and by address for slaves.
using peer_definitions = std::map<std::string, const broker_definitions*>;

/// What a master does about the deletions that brokers have missed.
struct deletion_plan {
  std::vector<missed_deletion> missed;   ///< by this broker
  std::vector<missed_deletion> needless; ///< its records that nobody asks for any more
};

/// `has_all`: `masters` lacks no broker name of the cluster.
deletion_plan plan_deletions(const broker_name& name, const broker_definitions& own,
                             const peer_definitions& masters, bool has_all);

/// The deletions that other masters have missed and not taken yet. Nothing that one names may be
/// copied from its broker.
std::vector<missed_deletion> pending_deletions(const broker_definitions& own,
                                               const peer_definitions& masters);

/// It deletes nothing, and takes nothing that a broker is about to delete. `slaves`: those of its
/// own replicas that can become the master.
sync_plan plan_sync(const broker_definitions& own, const peer_definitions& masters,
                    const peer_definitions& slaves);

} // namespace cafmq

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
};

/// By broker name for masters, and by address for slaves.
using peer_definitions = std::map<std::string, const broker_definitions*>;

/// It deletes nothing. `slaves`: those of its own replicas that can become the master.
sync_plan plan_sync(const broker_definitions& own, const peer_definitions& masters,
                    const peer_definitions& slaves);

} // namespace cafmq

#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/broker_config.hpp"
#include "messages/admin.hpp"
#include "messages/operations.hpp"

namespace cafmq {

/// Why a broker cannot take over from a drained one, in a sentence; empty: it can.
std::string drain_target_fault(const broker_status& target, const broker_settings& settings,
                               bool is_source_on_disk);

/// Which groups consume which topics, on any broker of a cluster.
struct cluster_readers {
  std::map<topic_name, std::set<group_name>> groups;
  std::set<group_name> online;
  std::set<topic_name> broadcast; ///< their consumers keep the offsets themselves

  void add(const group_list& of_broker);
};

/// What the groups of a cluster have not consumed on one broker.
struct unread_plan {
  std::vector<unread_count> counted;
  /// All that these topics hold is unread, because the group has not begun here, or there is none.
  std::vector<unread_count> whole;
};

/// Pre: `readers` includes the groups `here`.
unread_plan plan_unread(const broker_config& config, const topic_configs& topics,
                        const group_list& here, const cluster_readers& readers);

} // namespace cafmq

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/broker_config.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/drain_status.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/settings.hpp"
#include "messages/admin/topic_configs.hpp"

namespace cafmq {

/// Why a broker cannot take over from a drained one, in a sentence; empty: it can.
std::string drain_target_fault(const broker_status& target, const broker_settings& settings,
                               bool is_source_on_disk);

/// Why a broker with these topics cannot be drained, in a sentence; empty: it can.
std::string drain_source_fault(const std::vector<topic_config>& topics);

/// Brokers that are drained into each other wait forever, for example after a restore has brought
/// back a cancelled drain. If one is closed, its timers wait too, so this one cancels its drain.
std::optional<std::string> drain_to_cancel(const std::map<std::string, broker_settings>& cycle);

/// Which groups consume which topics, on any broker of a cluster.
struct cluster_readers {
  std::map<topic_name, std::set<group_name>> groups;
  std::set<group_name> online;
  std::map<topic_name, std::set<group_name>> broadcasting; ///< with running members

  void add(const group_list& of_broker);
};

/// What the groups of a cluster have not consumed on one broker.
struct unread_plan {
  std::vector<unread_count> counted;
  /// All that these topics hold is unread, because the group has not begun here, or there is none.
  std::vector<unread_count> whole;
};

/// The caller adds the groups `here` to `readers`. `broadcasts`: fresh descriptions of those
/// that broadcast.
unread_plan plan_unread(const broker_config& config, const topic_configs& topics,
                        const group_list& here, const cluster_readers& readers,
                        const std::vector<group_description>& broadcasts);

} // namespace cafmq

#pragma once

#include <set>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/group_list.hpp"

// Passes the observers of groups to the lag monitor, and tells it what has changed. The monitor
// starts with the first observer, and ends with the groups.

namespace cafmq::front_door {

caf::result<group_list> take_list(pointer self, const list_groups& request);
caf::result<group_description> describe(pointer self, const describe_group& request);
caf::result<encoded_lag_report> report_lag(pointer self, const get_lag& request);
caf::result<lag_snapshot> snapshot_lag(pointer self, const get_lag_snapshot& request);
caf::result<lane_report> report_lanes(pointer self, const describe_lanes& request);
caf::result<found_group_actor> find_group(pointer self, const find_group_actor& request);
lag_facts_changed list_lag_facts(const state& broker, const get_lag_facts& from);

/// Consumer or producer groups of these names were created, changed or removed.
void update_lag_monitor(pointer self, const std::set<group_name>& groups);
void update_lag_monitor(pointer self, const topic_name& topic);
void end_lag_monitor(pointer self);
/// False when the dead actor was not the monitor.
bool bury_lag_monitor(const state& broker, const caf::actor_addr& who);

} // namespace cafmq::front_door

#pragma once

#include <caf/typed_behavior.hpp>
#include <optional>
#include <set>

#include "actors/broker/groups/producer_groups_actor.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/lane_report.hpp"

namespace cafmq {

/// Passes the observers of groups to the lag monitor, and tells it what has changed. The monitor
/// starts with the first observer, and ends with the groups. It runs in the broker's actor.
class group_reports {
public:
  using requests =
    typed_handle<group_list(list_groups), group_description(describe_group),
                 encoded_lag_report(get_lag), lag_snapshot(get_lag_snapshot),
                 lane_report(describe_lanes), broadcast_member_list(list_broadcast_members),
                 lag_facts_changed(get_lag_facts)>;

  group_reports(const broker_context& broker, const group_ports& ports,
                const consumer_groups& consumers, const producer_groups& producers,
                broadcast_tracker& broadcasts)
      : broker_(broker), ports_(ports), consumers_(consumers), producers_(producers),
        broadcasts_(broadcasts) {}
  group_reports(const group_reports&) = delete;
  group_reports& operator=(const group_reports&) = delete;

  requests::behavior_type behavior();

  /// Consumer or producer groups of these names were created, changed or removed.
  void update(const std::set<group_name>& groups);
  void update(const topic_name& topic);
  void end_monitor();
  /// False when the dead actor was not the monitor.
  bool handle_down(const caf::actor_addr& who);

private:
  caf::result<group_list> list(const list_groups& request);
  caf::result<group_description> describe(const describe_group& request);
  caf::result<encoded_lag_report> report_lag(const get_lag& request);
  caf::result<lag_snapshot> snapshot_lag(const get_lag_snapshot& request);
  caf::result<lane_report> report_lanes(const describe_lanes& request);
  caf::result<broadcast_member_list> list_broadcasters(const list_broadcast_members& request);
  lag_facts_changed list_facts(const get_lag_facts& from) const;

  const lag_monitor_handle& running_monitor();
  bool can_be_described(const group_name& group) const;
  std::optional<lag_group_facts> facts_of(const group_name& group) const;
  lag_topic_facts facts_of(const topic_config& topic) const;

  const broker_context& broker_;
  const group_ports& ports_;
  const consumer_groups& consumers_;
  const producer_groups& producers_;
  broadcast_tracker& broadcasts_;
  lag_monitor_handle monitor_; ///< null until somebody looks
};

} // namespace cafmq

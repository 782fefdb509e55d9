#pragma once

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

// What `admin` says of groups and does to them; see there. Each function throws `refused`.

group_overview groups(const cluster_questions& cluster, bool fresh);
enum class queue_scope : std::uint8_t {
  reported, ///< the queues that the brokers report for the group
  all,      ///< also those of its topics on brokers where it has not started yet
};
consumer_group describe_group(const cluster_questions& cluster, const group_name& group,
                              queue_scope scope = queue_scope::reported);
/// The defaults, if the broker is too old to have lanes or does not let the user see them.
group_settings settings_at(const cluster_questions& cluster, const broker_info& broker,
                           const group_name& group);
group_settings settings_of(const cluster_questions& cluster, const group_name& group);
cafmq::update_group group_request(const group_name& group, const group_alteration& change);
group_updated update_group(const cluster_questions& cluster, const group_name& group,
                           const group_alteration& change);
/// Refuses a group with members or lanes, and a lane that is not closed.
void check_group_deletion(const consumer_group& known);
deleted_group delete_group(const cluster_questions& cluster, const group_name& group);

/// The request for each master. Refuses a change that one of them would refuse.
cafmq::update_group checked_lane_request(const cluster_questions& cluster, const group_name& parent,
                                         const group_name& lane, const lane_alteration& change);
lane_status update_lane(const cluster_questions& cluster, const group_name& parent,
                        const group_name& lane, const lane_alteration& change);
/// The sum of these brokers' reports. Those that fail or have no lanes add nothing.
lane_report lanes_of(const cluster_questions& cluster, const std::vector<broker_info>& brokers,
                     const group_name& group);

/// Where a group goes on in a queue of this broker; no_offset: it has not begun there.
queue_offset committed_offset(const cluster_questions& cluster, const broker_info& broker,
                              const group_name& group, const local_queue& queue);

} // namespace cafmq::administration

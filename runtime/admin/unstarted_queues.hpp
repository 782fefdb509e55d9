#pragma once

#include <map>
#include <vector>

#include "messages/admin/lag_report.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/group_settings.hpp"
#include "runtime/admin/cluster_questions.hpp"

// A broker reports a group's queues once it has offsets there, which can be seconds after the group
// has begun to read the topic on another broker. Functions throw `refused`.

namespace cafmq::administration {

/// Where a group would start in queues in which it has no offset.
class group_origin {
public:
  /// Combines what those of `masters` know that respond.
  group_origin(const cluster_questions& cluster, const std::vector<broker_info>& masters,
               const group_name& group);

  /// When the group was created or first joined; 0: unknown.
  wall_time_ms started() const { return start_.at; }
  /// False: it may get fewer messages than follow `offset_in`, as with a filter or lanes.
  bool is_exact(const topic_name& topic) const;
  queue_offset offset_in(const broker_info& broker, const local_queue& queue,
                         const queue_bounds& bounds) const;
  /// The queues with messages for the group. None for lanes and lite groups, which have own rules.
  std::vector<group_queue> waiting_in(const broker_info& broker, const topic_name& topic,
                                      const topic_stats& stored) const;

private:
  consume_from from_in(const topic_name& topic) const;

  const cluster_questions* cluster_;
  group_start start_{};
  std::vector<subscription> filters_{};
  bool has_lanes_ = false;
  bool has_own_rules_ = false;
};

/// The topics of applications that a clustering group reads on one broker.
std::vector<topic_name> topics_read_by(const group_summary& group);

/// Adds to each master's report the queues of the topics that a group reads only on other masters.
/// `reports` is in the order of `masters`.
void add_unstarted_queues(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                          std::vector<caf::expected<lag_report>>& reports);

} // namespace cafmq::administration

#pragma once

#include "actors/broker/lanes/lane_coordinator_actor.hpp"
#include "actors/broker/lanes/lane_progress.hpp"
#include "actors/broker/lanes/lane_replay.hpp"
#include "actors/broker/lanes/lane_table.hpp"
#include "actors/rules/definition_rules.hpp"

// lane_coordinator_actor.cpp has the checks, lane_reads_actor.cpp watches the reads,
// lane_rounds_actor.cpp keeps the history, and lane_handover_actor.cpp empties inactive lanes.

namespace cafmq::lanes {

/// What a broker has seen of a family. None of it is stored.
struct family_state {
  using time_point = caf::actor_clock::time_point;

  struct group {
    std::optional<time_point> last_seen;   ///< a member or a request
    std::optional<time_point> last_active; ///< a lane's rule was in force
    std::set<topic_name> handovers;        ///< that are running
    bool keeps_retries = false; ///< an inactive lane has some, which its parent would not read
    std::optional<time_point> last_read;
    std::optional<time_point> last_pull;
    std::map<topic_name, subscription_watch> subscriptions; ///< of a lane
    std::string problem; ///< of its handover, as the last round found it
  };
  /// How the parent has read a topic last.
  struct reader {
    message_filter filter;
    bool pops = false;
  };

  std::map<group_name, group> groups;
  std::map<topic_name, reader> readers;
  bool reads_retries = false;         ///< as the parent's last members did
  std::set<topic_name> new_topics;    ///< that were pulled and have no period
  std::set<topic_name> first_reads;   ///< that wait for the history
  std::set<topic_name> parent_reads;  ///< it may have passed messages of these
  std::set<topic_name> own_topics;    ///< whose first period no former master has known
  std::vector<queue_position> resets; ///< of the parent, which wait for the history
  /// The parent has not finished what its lanes have handed over, and a reset would overtake that.
  bool has_ordered_handover = false;
  std::map<local_queue, std::shared_ptr<lane_replay>> replays;

  bool has_round = false;
  std::vector<std::function<void()>> waiting; ///< for the end of the round
};
using state_pointer = std::shared_ptr<family_state>;

struct coordinator_state {
  const broker_context& broker;
  lane_ports ports;
  lane_table table{};
  std::map<group_name, state_pointer> states{}; ///< by parent
  std::set<group_name> unused{};                ///< they were examined, and are about to be lanes
  std::shared_ptr<published_lanes> published = std::make_shared<published_lanes>();
  std::optional<group_name>
    polled{}; ///< the last one in the pass over all families; none: it is over
};

using pointer = coordinator_state*;

family_pointer family_of(pointer self, const group_name& group);
state_pointer state_of(pointer self, const lane_family& family);

/// As `lane_coordinator::apply`.
void apply_lanes(pointer self, const group_name& group, const std::function<void()>& then);

/// What some member of the parent selects of the topic; all of it before its first read. Nothing:
/// the members' subscriptions differ, and no single filter is their union.
std::optional<message_filter> parent_filter(pointer self, const lane_family& family,
                                            const topic_name& topic);
/// What the consumers of the family's lanes read, as it is to be stored.
std::map<topic_name, lane_subscriptions>
wanted_subscriptions(pointer self, const lane_family& family, const group_descriptions& groups);
period_usage usage_of(pointer self, const lane_family& family, const group_descriptions& groups,
                      const topic_config& topic);

/// Continues the handovers of the family's inactive lanes.
void hand_over_lanes(pointer self, const family_pointer& family, const group_descriptions& groups);

} // namespace cafmq::lanes

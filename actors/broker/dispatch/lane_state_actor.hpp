#pragma once

#include "actors/broker/dispatch/broker_lanes_actor.hpp"
#include "actors/broker/dispatch/lane_progress.hpp"
#include "actors/broker/dispatch/lane_replay.hpp"
#include "actors/broker/group_messages.hpp"
#include "actors/rules/definition_rules.hpp"

// broker_lanes_actor.cpp has checks and reports, lane_reads_actor.cpp selects messages,
// lane_rounds_actor.cpp keeps the history, and lane_handover_actor.cpp empties inactive lanes.

namespace cafmq::front_door {

/// What a broker has seen of a family. None of it is stored.
struct family_state {
  using time_point = caf::actor_clock::time_point;

  struct group {
    std::optional<time_point> last_seen;   ///< a member or a request
    std::optional<time_point> last_active; ///< a lane's rule was in force
    std::set<topic_name> handovers;        ///< that are running
    std::int64_t handed_over = 0;
    rate_meter received; ///< by its consumers; reads also serve barriers, buffers and handovers
    std::string problem;
  };
  /// How the parent has read a topic last.
  struct reader {
    message_filter filter;
    bool pops = false;
  };

  std::map<group_name, group> groups;
  std::map<topic_name, reader> readers;
  bool is_ordered = false;         ///< the parent has popped in order, or locked a queue
  bool reads_retries = false;      ///< as the parent's last members did
  std::set<topic_name> new_topics; ///< that were pulled and have no period
  std::map<local_queue, std::shared_ptr<lane_replay>> replays;

  bool has_round = false;
  std::vector<std::function<void()>> waiting; ///< for the end of the round
};
using state_pointer = std::shared_ptr<family_state>;

struct lane_state_table {
  lane_families families;
  std::map<group_name, state_pointer> states; ///< by parent
};

const lane_families& families_of(const state& broker);
/// Null if the group neither is a lane nor has any.
family_pointer family_of(const state& broker, const group_name& group);
state_pointer state_of(const state& broker, const lane_family& family);

inline bool is_split_by_lanes(const state& broker, const topic_name& topic) {
  return is_of_applications(topic, broker.config) && !topic.value.starts_with(light_prefix);
}

/// By queue id, with the messages that wait for replicas. None if there is no such topic.
std::vector<std::int64_t> readable_ends(const state& broker, const topic_name& topic);

/// Where the group's family can have unfinished messages from before these ends.
std::vector<get_unfinished> holders_of(const state& broker, const get_unfinished& request);

/// From here on, a group may get keys that others had.
struct lane_change {
  queue_offset at;
  std::vector<get_unfinished> holders;
  bool is_ordered = false; ///< as in `family_state`
};
/// The first one between `from` and the end of the response.
std::optional<lane_change> lane_change_within(const state& broker, const pull_messages& pull,
                                              const pulled_messages& found, queue_offset from);

/// Continues the handovers of the family's inactive lanes.
void hand_over_lanes(pointer self, const family_pointer& family, const group_descriptions& groups);

} // namespace cafmq::front_door

#pragma once

#include <caf/result.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/broker/shared/published_lanes.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/groups.hpp"
#include "messages/local_group_update.hpp"

namespace cafmq {

namespace lanes {
struct coordinator_state;
}

struct lane_ports {
  /// The group's waiting pulls in this topic get an empty response.
  std::function<void(const group_name&, const topic_name&)> end_pulls;
  std::function<group_reader_handle(const group_name&)> reader_of;
  /// The group is about to get offsets in this topic.
  std::function<void(const group_name&, const topic_name&)> note_topic;
};

/// A consumer of a family asks for messages.
struct lane_read {
  const group_name& group;
  const topic_config& topic;
  const message_filter* filter = nullptr; ///< null: it only asks whether there are any
  bool pops = false;
};

/// A broker's lanes: groups that get a part of their parent's messages (decision 0033). On a master
/// it keeps their history and hands their messages over. It runs in the broker's actor.
class lane_coordinator {
public:
  lane_coordinator(const broker_context& broker, lane_ports ports);
  lane_coordinator(const lane_coordinator&) = delete;
  lane_coordinator& operator=(const lane_coordinator&) = delete;
  ~lane_coordinator();

  /// The settings of these groups have changed. Returns the groups whose family has changed.
  std::set<group_name> refresh(std::set<group_name> groups);
  /// Null if the group neither is a lane nor has any.
  family_pointer family_of(const group_name& group) const;
  /// Call it on each tick.
  void tend();
  /// The group's settings have changed. Calls `then` when the master has tried to apply them.
  void apply(const group_name& group, const std::function<void()>& then);

  /// Error: invalid_parameter.
  caf::error check_change(const local_group_update& change, const group_settings& wanted) const;
  /// A group that is in other use must not become a lane. Nothing: the change can go on. Else the
  /// group is examined, and the change is refused or repeated.
  std::optional<caf::result<group_updated>> examine_new_lane(const local_group_update& change,
                                                             const group_settings& wanted);
  /// A reset of a parent replays what its lanes have finished, too. Nothing: the reset can go on.
  /// Else the history is changed, and the reset is refused or repeated.
  std::optional<caf::result<offsets_committed>> prepare_reset(const reset_offsets& request);
  /// Error: no_permission, for a group with lanes, or a lane that has messages.
  caf::error check_deletion(const group_name& group) const;
  /// Error: no_permission, for a broadcasting member of a lane.
  caf::error check_member(const group_name& group, bool is_broadcasting) const;
  /// Whether the broker takes the lane's messages of this topic, and its members get none.
  bool is_handed_over(const group_name& group, const topic_name& topic) const;

  void note_read(const lane_family& family, const lane_read& read);
  /// The group gets a grant for the topic, or has to wait for the history.
  void note_grant(const lane_family& family, const group_name& group, const topic_config& topic,
                  const read_policy& policy);
  /// Nothing: the pull takes no part in a handover. Else its response.
  std::optional<caf::result<pulled_messages>> replay(const family_pointer& family, local_pull& pull,
                                                     read_grant& grant);
  /// Where the group's family can have unfinished messages from before these ends.
  std::vector<get_unfinished> holders_of(const get_unfinished& request) const;

  bool has_lanes() const;
  const std::shared_ptr<published_lanes>& published() const;

private:
  std::unique_ptr<lanes::coordinator_state> state_;
};

} // namespace cafmq

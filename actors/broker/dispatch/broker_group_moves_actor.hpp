#pragma once

#include <functional>
#include <map>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

// Groups that go on at another member of this broker's name, or come from there.

caf::result<group_updated> change_group(pointer self, const update_group& change);
caf::result<group_settings_table> list_settings(pointer self, const get_group_settings& request);
group_config config_of(const state& broker, const group_name& group);

/// A slave: these are the master's groups, on disk here.

void learn_groups(pointer self, std::map<group_name, group_settings> groups);
void learn_groups(pointer self, const group_changes& changes);
/// What groups have done at another member of this broker's name meanwhile.
void merge_into_groups(pointer self, const merge_progress& theirs);

/// Asks all members to commit what they have consumed, and goes on when they have, or soon.
void gather_commits(pointer self, std::function<void()> then);
/// Ends all groups. `then`: their last offsets and owners are at the metadata store.
void close_groups(pointer self, const caf::error& why, std::function<void()> then);

/// Ends all groups. Requests that wait for one are answered with `why`.
void end_groups(pointer self, const caf::error& why);

} // namespace cafmq::front_door

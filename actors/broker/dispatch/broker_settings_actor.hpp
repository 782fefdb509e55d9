#pragma once

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Each key of the broker and its store, without secrets.
broker_settings settings_in_force(const state& broker);

caf::result<settings_changed> take_settings(pointer self, const change_settings& wanted);
caf::result<settings_changed> take_settings(pointer self, const reload_settings& wanted);

/// Puts the settings in force that the log has brought.
void apply_learned_settings(pointer self, const std::function<void()>& then);
/// The same, if there are any. It is repeated while the disk refuses them.
void tend_settings(pointer self);
/// A master appends its settings to the log, if they have changed by `wanted` or otherwise.
void share_settings(pointer self, const change_settings& wanted, const confirmation& then);

} // namespace cafmq::front_door

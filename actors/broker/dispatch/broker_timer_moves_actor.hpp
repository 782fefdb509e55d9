#pragma once

#include <string>

#include "actors/broker/dispatch/broker_state_actor.hpp"

// T2: the log says which broker delivers the delayed messages that its progress does not count. So
// a new master repeats an unrecorded delivery or move where the first attempt is found again. That
// record changes only while the deliverers stand still, and behind all of their progress.

namespace cafmq::front_door {

/// The broker that delayed messages move to; empty: they are delivered here.
std::string timer_target(const state& broker);
delivery_mode delivery_mode_of(const state& broker);
/// The target is logged among the shared settings, and may have changed while `next` was prepared.
void keep_timer_target(const state& broker, shared_settings& next);

/// Begins a move when a drain has closed the broker, and finishes it when that drain has ended.
void update_delivery_mode(pointer self);
/// `drain`, or the actor that finishes the move after it. Null until the replicas have confirmed
/// the target.
drain_handle timer_mover(pointer self, const drain_handle& drain);

} // namespace cafmq::front_door

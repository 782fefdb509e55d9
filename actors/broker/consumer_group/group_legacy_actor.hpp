#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

// What a consumer group leaves to its next leader, here or at another member of the broker's name,
// and what it takes over from the last one.

/// Offsets and owners go to the metadata store within a moment, as far as they have changed.
void save_soon(pointer self);
/// Retention knows only saved pops, so those of messages that are about to expire are saved at
/// once.
void note_pop(pointer self, popped_state::one_queue& of, const popped_messages& given);
void save(pointer self);
/// Changed offsets go to the metadata store now.
void tell_offsets(pointer self);
/// Likewise who has the queues, and which were reset while their consumer was away.
void tell_owners(pointer self);

/// What the group has done at another member, while this one seemed dead.
void merge(pointer self, const merge_progress& theirs);

} // namespace cafmq::consumers

#pragma once

#include <set>
#include <vector>

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers::lite {

// Members of a lite group: each pops its own lite topics of the group's parent topic.

caf::result<lite_topics_synced> take_sync(pointer self, const sync_lite_topics& request);
caf::result<popped_lite> take_pop(pointer self, pop_lite& wanted);
/// False: the receipt came too late. The caller calls `serve` afterwards.
bool settle(pointer self, const pop_receipt& receipt, const settle_popped& request);
/// Whether it is of a lite group's parent topic or retry topic.
bool is_lite_receipt(const pop_receipt& receipt, const settle_popped& request);

/// Gives the waiting pops what there is, and reads more for the others.
void serve(pointer self);
/// Expires subscriptions and backlogs. It is called every few seconds.
void tend(pointer self);
void refuse_waiting(pointer self, const caf::error& why);
/// From its saved progress, unless another member has the queue.
void open(pointer self, const local_queue& queue);

/// Adds the progress to `all`, and saves the group's offsets with it: an offset that does not agree
/// with the saved progress would repeat all lite topics from there.
void save_progress(pointer self, std::vector<pop_progress>& all);
/// Those in which the group has lite progress, open or saved.
std::set<local_queue> known_queues(const consumer_group_state& state);
/// Only the group's offset stays. True: the queue was open.
bool forget_queue(consumer_group_state& state, const local_queue& queue);

} // namespace cafmq::consumers::lite

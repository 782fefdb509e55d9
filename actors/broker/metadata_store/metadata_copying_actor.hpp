#pragma once

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"

namespace cafmq::metadata_store {

void begin_copies(pointer self);
/// Answers all who wait.
void end_copies(pointer self);

// What has changed here; members that copy are told.

void topics_changed(pointer self);
void groups_changed(pointer self);
void progress_changed(pointer self, const group_name& group);

/// Pre: a change of topics is on the disk here. Answers when the slaves have it.
caf::result<metadata_saved> await_topics(pointer self);

/// The log may have begun a new epoch since: offsets that counted lost messages are set back.
void keep_epoch(pointer self);

caf::result<metadata_copy> copy(pointer self, const copy_metadata& request);
caf::result<copy_complete> await_member(pointer self, const await_copy& request);
void tell_waiting(pointer self);
void end_wait(pointer self, const end_waiting& reminder);
void give_up_slaves(pointer self, const end_topic_wait& reminder);

caf::result<metadata_taken> take(pointer self, const metadata_copy& copy);
caf::result<all_progress> list_progress(pointer self);
caf::result<metadata_saved> merge(pointer self, const merge_progress& theirs);
caf::result<metadata_saved> keep_members(pointer self, const save_members& request);
void complete_log(pointer self);

} // namespace cafmq::metadata_store

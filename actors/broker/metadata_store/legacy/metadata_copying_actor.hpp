#pragma once

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"

// Releases before 1.2 replicate metadata beside the log, with `copy_metadata`. This folder serves
// their slaves and follows their masters.

namespace cafmq::metadata_store {

void begin_copies(pointer self);
/// Answers all who wait.
void end_copies(pointer self);

// What has changed here; members that copy are told.

void topics_changed(pointer self);
void groups_changed(pointer self);
void progress_changed(pointer self, const group_name& group);
void entry_applied(pointer self, const metadata_entry& entry);
void tables_replaced(pointer self);

/// Pre: a change of topics is on the disk here. Answers when the slaves have it.
void await_topics(pointer self, saved_promise promise);

caf::result<metadata_copy> copy(pointer self, const copy_metadata& request);
/// Responds when the member has all metadata, if it copies it this way.
void await_member(pointer self, std::int64_t member,
                  caf::typed_response_promise<copy_complete> promise);
/// The member was upgraded, and takes its metadata from the log.
void forget_member(pointer self, std::int64_t member);
void tell_waiting(pointer self);
void end_wait(pointer self, const end_waiting& reminder);
void give_up_slaves(pointer self, const end_topic_wait& reminder);

caf::result<metadata_taken> take(pointer self, const metadata_copy& copy);

} // namespace cafmq::metadata_store

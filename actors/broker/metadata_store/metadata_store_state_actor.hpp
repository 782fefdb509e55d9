#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/metadata_store/metadata_revisions.hpp"
#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/retention_messages.hpp"
#include "messages/message_carrier.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::metadata_store {

// Reminders to itself.
struct write_offsets {}; ///< the flush interval is over
struct write_groups {};  ///< behind all new groups that wait in the mailbox now
struct tell_news {};     ///< to those that copy: changes have gathered
struct end_waiting {     ///< a member has waited for news as long as it wanted to
  std::int64_t member = 0;
  std::uint64_t ticket = 0;
};
struct end_topic_wait { ///< some slave does not take the topics of this revision
  std::int64_t revision = 0;
};

} // namespace cafmq::metadata_store

CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::write_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::write_groups)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::tell_news)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::end_waiting)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::end_topic_wait)

namespace cafmq::metadata_store {

using inbox =
  extended_handle<metadata_store_handle, void(write_offsets), void(write_groups), void(tell_news),
                  void(end_waiting), void(end_topic_wait), retention_facts(get_consumer_positions)>;
using saved_promise = caf::typed_response_promise<metadata_saved>;
/// What happens when offsets are on the disk, or could not be written.
using flush_waiter = std::function<void(const caf::error&)>;

/// Members that copy the metadata, and who waits for them.
struct copy_state {
  struct waiting_member {
    caf::typed_response_promise<metadata_copy> promise;
    std::uint64_t ticket = 0;
  };
  struct topic_change {
    std::int64_t revision = 0;
    saved_promise promise;
  };

  metadata_revisions revisions;
  std::map<std::int64_t, waiting_member> waiting; ///< for news, by their ids
  std::uint64_t next_ticket = 1;
  std::multimap<std::int64_t, caf::typed_response_promise<copy_complete>> awaited;
  std::vector<topic_change> topic_changes;  ///< on the disk here
  caf::actor_clock::time_point next_news{}; ///< until then changes gather
  bool is_news_due = false;                 ///< a reminder is under way
};

/// The inside of the metadata store. metadata_store_actor.cpp writes the files, metadata_copying_
/// actor.cpp speaks with the other members of the broker's name.
struct metadata_store_state {
  static inline const char* name = "metadata_store";

  metadata_store_parts parts;
  copy_state copies;
  bool offsets_changed = false;
  bool is_flushing = false;                ///< offsets wait for the log
  std::vector<flush_waiter> flush_waiters; ///< for the flush under way
  std::vector<flush_waiter> next_waiters;  ///< for the one after it: they may have more to write
  std::set<group_name> new_groups;         ///< in the tables, and not on disk yet
  std::vector<saved_promise> group_waiters;
  std::optional<caf::error> ending; ///< why this actor ends, once it is asked to
};

using pointer = inbox::stateful_pointer<metadata_store_state>;

/// Answers when all offsets that are known now are on the disk.
caf::result<metadata_saved> flush_all(pointer self);
void after_flush(pointer self, std::function<void(const caf::error&)> then);

} // namespace cafmq::metadata_store

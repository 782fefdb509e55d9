#pragma once

#include <caf/actor_clock.hpp>
#include <caf/typed_response_promise.hpp>
#include <cstdint>
#include <map>
#include <vector>

#include "actors/broker/metadata_store/legacy/metadata_revisions.hpp"
#include "messages/copying.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace cafmq::metadata_store {

// Reminders of the metadata store to itself.
struct tell_news {}; ///< to those that copy: changes have gathered
struct end_waiting { ///< a member has waited for news as long as it wanted to
  std::int64_t member = 0;
  std::uint64_t ticket = 0;
};
struct end_topic_wait { ///< some slave does not take the topics of this revision
  std::int64_t revision = 0;
};

/// Members that copy the metadata beside the log, and who waits for them.
struct copy_state {
  struct waiting_member {
    caf::typed_response_promise<metadata_copy> promise;
    std::uint64_t ticket = 0;
  };
  struct topic_change {
    std::int64_t revision = 0;
    caf::typed_response_promise<metadata_saved> promise;
  };

  metadata_revisions revisions;
  std::map<std::int64_t, waiting_member> waiting; ///< for news, by their ids
  std::uint64_t next_ticket = 1;
  std::multimap<std::int64_t, caf::typed_response_promise<copy_complete>> awaited;
  std::vector<topic_change> topic_changes;  ///< on the disk here
  caf::actor_clock::time_point next_news{}; ///< until then changes gather
  bool is_news_due = false;                 ///< a reminder is under way
};

} // namespace cafmq::metadata_store

CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::tell_news)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::end_waiting)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::end_topic_wait)

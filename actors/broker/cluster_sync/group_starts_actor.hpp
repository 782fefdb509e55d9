#pragma once

#include <caf/fwd.hpp>
#include <functional>
#include <vector>

#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "messages/admin/definitions.hpp"
#include "messages/handles/broker.hpp"
#include "messages/ids.hpp"
#include "messages/topic.hpp"

namespace cafmq::cluster_sync {

struct group_start_job {
  broker_handle host;
  topic_name cluster_topic;
  broker_name other;
  broker_handle other_master;
  std::vector<topic_config> topics; ///< as `topics_added_later` gives them
  metadata_store_handle metadata_store;
  std::vector<missed_deletion> deletions; ///< that brokers have yet to take
};

/// Gives the groups that read these topics on the other broker offset 0 here, once for each topic.
/// `done` follows also after a failure; the next call then repeats the work.
void start_groups_of_peer(caf::event_based_actor* self, const group_start_job& job,
                          const std::function<void()>& done);

} // namespace cafmq::cluster_sync

#pragma once

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/write_lease.hpp"
#include "actors/broker/store/posted_task_actor.hpp"
#include "actors/broker/store/sealed/sealing_job.hpp"
#include "actors/broker/store/tier/tier_uploader.hpp"
#include "actors/support/ports.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// Updates the `popped_copies`. It is ignored while the previous one is in progress.
struct copy_popped {
  consumer_positions consumers;
  cold_reader_handle reader; ///< its cache has what was just popped, also during an outage
  int disk_percent_max = 0;
};

using sealer_handle =
  typed_handle<run_job(run_job), void(tier_round), void(tier_check), void(copy_popped)>;

/// Starts the background job of a store, which writes retained files and maintains the tier. It
/// fills in `post`, `commit` and `has_lease` of `tier`.
sealer_handle spawn_sealer(caf::actor_system& system, placement where, tier_uploader_parts tier,
                           std::shared_ptr<const write_lease> lease);

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::tier_round)
CAFMQ_LOCAL_MESSAGE(cafmq::tier_check)
CAFMQ_LOCAL_MESSAGE(cafmq::catalog_change)
CAFMQ_LOCAL_MESSAGE(cafmq::copy_popped)

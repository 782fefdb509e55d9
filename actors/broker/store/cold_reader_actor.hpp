#pragma once

#include <caf/actor.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/shared/read_budget.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/broker/store/tier/object_store.hpp"
#include "actors/support/ports.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct cold_tier {
  std::shared_ptr<object_store> objects; ///< null: there is none
  std::int64_t cache_bytes = 0;
};

/// Starts the actor that answers what may have to wait for the disk, so that no other
/// actor does. It does no long polling: a pull that finds nothing is answered so. `counters`: null
/// where nobody wants to know. `slow_request`: a pull that takes longer is told of; 0: none is.
/// While `responses` is exhausted, reads of messages wait, and their senders take turns.
cold_reader_handle spawn_cold_reader(caf::actor_system& system, placement where,
                                     std::shared_ptr<const store_view> view,
                                     std::shared_ptr<broker_counters> counters = nullptr,
                                     std::chrono::milliseconds slow_request = {},
                                     read_budget responses = {}, cold_tier tier = {},
                                     std::vector<caf::actor> workers = {});

/// A thread that reads local pulls for a cold reader. Its owner ends it with an exit message.
caf::actor spawn_cold_worker(caf::actor_system& system);

} // namespace cafmq

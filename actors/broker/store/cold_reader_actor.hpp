#pragma once

#include <chrono>
#include <memory>

#include "actors/broker/load.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/support/ports.hpp"
#include "messages/handles.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// Starts the actor that answers what may have to wait for the disk, so that no other
/// actor does. It holds nothing back: a pull that finds nothing is answered so. `counters`: null
/// where nobody wants to know. `slow_request`: a pull that takes longer is told of; 0: none is.
cold_reader_handle spawn_cold_reader(caf::actor_system& system, placement where,
                                     std::shared_ptr<const store_view> view,
                                     std::shared_ptr<broker_counters> counters = nullptr,
                                     std::chrono::milliseconds slow_request = {});

} // namespace cafmq

#pragma once

#include <functional>
#include <map>
#include <vector>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// The groups that a broker knows, and their actors.
struct group_desk {
  /// A consumer or producer group of this broker. Its actors are made when they are first needed.
  struct entry {
    consumer_group_handle consumers; ///< null: none yet, or it died
    producer_group_handle producers;
    bool is_loading = false;
    bool is_closed = false;        ///< it is being deleted: nothing new reaches it
    std::function<void()> ended{}; ///< the deletion goes on when `consumers` has ended
    /// Requests that wait until the group's offsets are read and its actor is there.
    std::vector<std::function<void(const caf::expected<consumer_group_handle>&)>> waiting;
  };

  std::map<group_name, group_settings> on_disk;
  std::map<group_name, entry> entries; ///< groups with actors, or about to have
};

} // namespace cafmq::front_door

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/load.hpp"

namespace caf {
class actor_system;
class execution_unit;
} // namespace caf

namespace cafmq {

/// Answers a pull at once, from memory or through the cold reader.
using pull_reader_handle = typed_handle<pulled_messages(local_pull)>;

/// An event loop of client connections.
struct reader_place {
  const caf::execution_unit* sessions = nullptr; ///< the home of its sessions
  caf::execution_unit* reader = nullptr;         ///< the home of its reader; null: the workers
};

struct pull_reader_parts {
  /// As in `message_queue_parts`.
  std::function<std::optional<pulled_messages>(const local_pull&)> read;
  cold_reader_handle cold_reader;
  std::shared_ptr<broker_counters> counters; ///< null: not counted
};

/// One actor for each place, which copies messages out of the log. The queues only decide when, so
/// reading takes no time from the thread that orders the sends. Any thread may use it.
class pull_readers {
public:
  pull_readers(caf::actor_system& system, const std::vector<reader_place>& places,
               const pull_reader_parts& parts);

  /// A session gets the reader of its own loop, so the response needs no other thread. Other
  /// actors are spread over all readers.
  pull_reader_handle reader_for(const caf::strong_actor_ptr& client) const;

  /// Their owner ends them with an exit message.
  const std::vector<pull_reader_handle>& all() const { return readers_; }

private:
  std::vector<reader_place> places_;
  std::vector<pull_reader_handle> readers_; // by place
};

} // namespace cafmq

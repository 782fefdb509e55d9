#pragma once

#include <functional>
#include <vector>

#include "actors/broker/consumer_group/consumer_group_settings.hpp"
#include "actors/broker/protocol/group_handles.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/shared/cut_table.hpp"
#include "actors/broker/shared/finished_pops.hpp"
#include "actors/broker/shared/log_past.hpp"
#include "actors/broker/shared/read_budget.hpp"
#include "actors/broker/shared/skipped_time.hpp"
#include "actors/rules/reset_history.hpp"
#include "actors/support/ports.hpp"
#include "messages/handles/groups.hpp"
#include "messages/queue_bounds.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// What a consumer group of a broker is built from.
struct consumer_group_parts {
  group_name group;
  std::vector<queue_position> committed; ///< stored offsets
  metadata_store_handle metadata_store;
  local_broker_handle host;                               ///< asked for the queues of topics
  std::function<queue_bounds(const local_queue&)> bounds; ///< for the lag in descriptions
  wall_clock clock;
  log_past past{}; ///< what has become of offsets of earlier lives of the log
  /// Members that had queues at another broker of this name. Each gets its own back, if it comes.
  std::vector<queue_owner> former_owners{};
  std::vector<queue_reset> resets{};  ///< that were saved with them
  std::vector<pop_progress> popped{}; ///< what members had popped there
  /// Behind what was read for the group last; null: nobody knows.
  std::function<queue_offset(const local_queue&)> given{};
  /// As `store_view::retention`; null: fileReservedTime.
  std::function<std::optional<std::chrono::milliseconds>(const local_queue&)> retention{};
  /// How many queues a topic has on this broker; null: nobody knows.
  std::function<std::int32_t(const topic_name&)> read_queues{};
  group_cuts cuts{};
  read_budgets reads{};
  /// The offset at `earliest_local_time`; null: where the queue begins.
  std::function<queue_offset(const local_queue&)> first_local{};
  /// As `topic_meter::first_read`; null: nobody knows.
  std::function<std::optional<queue_offset>(const local_queue&)> first_read{};
  /// Stores starts and resets with the group's settings; null: they are not kept.
  std::function<void(std::vector<offset_jump>)> note_jumps{};
  std::shared_ptr<finished_pops> finished{}; ///< null: pulls repeat what was popped
  /// The first message since `start_time`, if the group has one; null: it has none.
  std::function<std::optional<queue_offset>(const local_queue&, consume_from)> at_start{};
  skipped_time skipped{};
};

/// Starts a consumer group: it watches its members, shares this broker's queues among them, and
/// keeps their offsets and locks. Changed offsets go to the metadata store within 100 ms and when
/// an exit message ends it.
///
/// After its death a new one starts from the stored offsets; members come back with their next
/// heartbeat. Revisions of assignments go on growing, because they begin at the wall time.
consumer_group_handle spawn_consumer_group(caf::actor_system& system,
                                           const consumer_group_settings& config,
                                           consumer_group_parts parts);

} // namespace cafmq

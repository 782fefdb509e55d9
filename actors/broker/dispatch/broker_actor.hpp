#pragma once

#include <caf/actor.hpp>
#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/operation_messages.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/shared/write_lease.hpp"
#include "actors/support/live_config.hpp"
#include "actors/support/ports.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/settings.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/connector.hpp"
#include "messages/handles/users.hpp"
#include "messages/sites.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// What a broker asks of its whole log.
struct log_facts {
  /// Readers see all records before it. Null: the start of the log.
  std::function<log_position()> readable_end{};
  /// Whether any message waits for replicas before consumers see it. Null: none does.
  std::function<bool()> hides_messages{};
  /// Whether the log has held anything but metadata. Null: unknown.
  std::function<bool()> has_messages{};
};

/// What a broker is built from. Its owner makes the parts, opens the store and reads config/*.json
/// first.
struct broker_parts {
  commit_log_handle commit_log; ///< monitored: its death takes the broker down
  metadata_store_handle metadata_store;
  cold_reader_handle cold_reader;    ///< looks messages up for tools
  log_source_handle log_source;      ///< lets slaves copy the log; null: none can
  connector_handle connector;        ///< to reach name servers
  std::shared_ptr<byte_gauge> gauge; ///< of sends under way; null: made from the configuration
  std::shared_ptr<broker_counters> counters;
  std::function<machine_status()> machine; ///< null: it has none
  broker_settings settings;                ///< for tools: keys of the node that concern its clients
  access_keeper_handle access;             ///< null: nobody is asked who he is
  wall_clock clock;
  std::string address;                  ///< host:port that clients are told
  caf::execution_unit* home = nullptr;  ///< where it runs; null: on the scheduler's workers
  settings_actor_handle settings_actor; ///< null: the settings never change
  config_follower live;
  std::shared_ptr<const write_lease> lease{}; ///< null: a master needs none

  /// Makes the keeper of the broker's duty, which says what the broker does from then on; it is the
  /// broker's. Null: the broker is a master without slaves, from the start.
  std::function<duty_keeper_handle(caf::actor_system&, const local_broker_handle&)>
    make_duty_keeper;

  /// The queues that the store has, also of topics that are not known here (yet): a slave may have
  /// a topic's messages before it hears of the topic. Null: none.
  std::function<std::vector<local_queue>()> stored_queues;
  /// When the last message of such a queue was stored; 0 when there is none. Set with the former.
  std::function<wall_time_ms(const local_queue&)> last_stored;
  /// Where a queue ends with the messages that wait for replicas. Null: none does.
  std::function<queue_offset(const local_queue&)> stored_end;
  /// The highest id of a topic's queues that have had messages, plus one. Null: 0.
  std::function<std::int32_t(const topic_name&)> stored_queue_count{};
  /// The tieredStoreDeleteGrant for this store and its predecessors. Null or empty: it has no tier.
  std::function<std::string()> tier_grant{};

  log_facts log{};

  // From config/*.json.
  store_identity identity;
  data_version topics_version;
  std::map<topic_name, topic_config> topics;
  std::map<group_name, group_settings> groups;

  // Called when somebody first needs the queue or group, and again after its death. The broker owns
  // what they return.
  // `topic_created` says which life of the topic the queue belongs to; a topic that is made again
  // gets other queues.
  std::function<message_queue_handle(caf::actor_system&, const local_queue&,
                                     wall_time_ms topic_created)>
    make_queue;
  std::function<consumer_group_handle(caf::actor_system&, group_progress stored,
                                      local_broker_handle host)>
    make_consumer_group;
  std::function<group_reader_handle(caf::actor_system&, caf::execution_unit* home,
                                    const group_name&, const local_broker_handle&)>
    make_group_reader;
  std::function<lag_monitor_handle(caf::actor_system&, const local_broker_handle&)>
    make_lag_monitor;
  std::function<producer_group_handle(caf::actor_system&, const group_name&)> make_producer_group;
  /// Called when the broker becomes a master: those that deliver delayed messages. The last one has
  /// the timers.
  std::vector<
    std::function<caf::actor(caf::actor_system&, const local_broker_handle&, delivery_mode)>>
    make_delays;
  /// Likewise: who ends transactions. Null: nobody does.
  std::function<transaction_desk_handle(caf::actor_system&, const local_broker_handle&)>
    make_transactions;
  /// Called when a master has `drainTo`. Null: it cannot be drained.
  std::function<drain_handle(caf::actor_system&, const broker_config&, local_broker_handle,
                             connector_handle, drain_scope)>
    make_drain;
  typed_handle<learner_response(learner_request)> learner_source; ///< null: no learner can copy
};

/// Starts the front door of a broker; publish it at the listen port. It takes sends at once,
/// registers with all name servers, and ends its queues and groups when it ends. An exit message
/// with reason user_shutdown is the clean stop: it unregisters from the name servers, and the owner
/// then ends the metadata store and the commit log.
local_broker_handle spawn_broker(caf::actor_system& system, broker_config config,
                                 broker_parts parts);

} // namespace cafmq

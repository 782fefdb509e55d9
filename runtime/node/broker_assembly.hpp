#pragma once

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/actor_system.hpp>
#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/message_queue/pull_readers_actor.hpp"
#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/metadata_store/settings_actor.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/shared/read_budget.hpp"
#include "actors/broker/store/store_directory.hpp"
#include "actors/broker/store/tier/object_store.hpp"
#include "actors/support/ports.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/settings.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"
#include "messages/handles/users.hpp"

namespace cafmq {

class log_home;
class message_store;
class replica_clocks;
class store_view;

/// Ask a broker this before a clean stop, and wait for the answer up to the limit: all groups let
/// their members commit first, so that whoever gets their queues afterwards repeats nothing.
inline constexpr list_groups last_commits_request{.fresh = true};
inline constexpr std::chrono::seconds last_commits_limit{1};

/// What a broker needs of the world around it, real or simulated.
struct broker_ports {
  store_directory& store;  ///< the log, the queues and the index; outlives the broker
  metadata_files metadata; ///< config/*.json
  wall_clock clock;
  std::function<int(wall_time_ms)> local_hour; ///< 0..23, for deleteWhen
  placement where = placement::own_thread;     ///< of actors that wait for a disk
  log_home* log = nullptr;                     ///< of the commit log; null: as `where` says
  caf::execution_unit* home = nullptr;         ///< of all that clients speak to; null: the workers
  connector_handle connector;                  ///< to reach name servers
  std::string address;                         ///< host:port that clients are told
  std::uint16_t port = 0;                      ///< the same, for message ids
  std::string process;                         ///< stands in the store's abort file
  std::string machine_run;                     ///< another one each time that the machine starts
  std::string new_store_id;                    ///< for a store that has no id yet
  std::shared_ptr<broker_counters> counters{}; ///< null: others need not see them
  std::function<machine_status()> machine{};   ///< null: it has none
  broker_settings settings{};    ///< for tools: keys of the node that concern its clients
  access_keeper_handle access{}; ///< null: nobody is asked who he is
  /// The whole node's, against which changes are checked; nullopt: the broker is all there is.
  std::optional<cafmq::settings> configured{};
  std::function<void(const cafmq::settings&)> on_change{}; ///< of the settings in force
  /// Takes the place of `home` for the actors that read the store; null: the workers.
  caf::execution_unit* disk_home = nullptr;
  std::vector<reader_place> readers{}; ///< empty: the queues read the log themselves
  read_budgets reads{};
  std::shared_ptr<object_store> tier{}; ///< null: tieredStoreFilePath is empty
  connector_handle site_connector{};    ///< to the other site; null: `connector` reaches it
  /// Of the actor that reads the log for replicas; null: the workers.
  caf::execution_unit* replication_home = nullptr;
};

/// The actors of a broker, wired. A node, an embedded node and a simulated cluster all build their
/// brokers here, and differ in the ports alone.
class broker_assembly {
public:
  /// Opens the store (and recovers it), reads the metadata and starts the actors. What operators
  /// have set in earlier runs overrides `config`. Errors: io_error, invalid_parameter,
  /// store_locked, store_corrupt, each with a sentence; nothing runs then.
  static caf::expected<broker_assembly> make(caf::actor_system& system, const broker_config& config,
                                             broker_ports ports);

  /// The front door.
  const local_broker_handle& broker() const { return broker_; }
  const metadata_store_handle& metadata_store() const { return metadata_store_; }
  std::shared_ptr<const live_config> config() const { return live_; }
  /// Any thread may call the result. It gives an empty extent once the store is closed.
  const std::function<log_extent()>& log_reader() const { return read_extent_; }

  /// Null once the store is closed.
  std::shared_ptr<const store_view> stored() const { return view_.lock(); }

  /// Asks one actor to end; returns whether it has ended.
  using end_one = std::function<bool(const caf::actor&, std::string_view name)>;
  /// The clean stop, in the order that loses nothing, and gives all handles back. False when
  /// something has not ended.
  bool stop(const end_one& end);

private:
  void start(caf::actor_system& system, const std::shared_ptr<message_store>& store,
             metadata_store_parts& loaded, broker_ports& ports);
  void use_replica_clocks(caf::actor_system& system, broker_ports& ports);

  std::shared_ptr<replica_clocks> clocks_; ///< null: this machine's clock counts alone
  wall_clock machine_clock_;
  std::function<std::optional<wall_time_ms>()> confirmed_clock_;
  wall_clock record_clock_;
  std::function<log_extent()> read_extent_;
  std::weak_ptr<const store_view> view_;
  caf::actor clock_check_;
  commit_log_handle commit_log_;
  cold_reader_handle cold_reader_;
  std::shared_ptr<const pull_readers> readers_; ///< null: there are none
  log_source_handle log_source_;
  metadata_store_handle metadata_store_;
  local_broker_handle broker_;
  caf::actor healer_;
  caf::actor cluster_sync_;
  settings_actor_handle settings_actor_;
  std::shared_ptr<live_config> live_;
  /// Consumer groups, and what delivers delayed messages: all that were ever made; the broker's
  /// alone while it lives.
  std::shared_ptr<std::vector<caf::actor_addr>> owned_ =
    std::make_shared<std::vector<caf::actor_addr>>();
};

} // namespace cafmq

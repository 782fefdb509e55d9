#pragma once

#include <caf/typed_behavior.hpp>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/context/snapshot_worker_actor.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/topics/topic_journal.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/metadata_json.hpp"

namespace cafmq {

struct topic_ports {
  using on_name = std::function<void(const topic_name&)>;

  /// The topic was created, changed or removed.
  on_name on_changed;
  on_name on_removed;
  /// Tells the name servers of these topics, or of all.
  std::function<void(const std::vector<topic_name>&)> announce;
  std::function<void()> announce_all;
  on_name end_queues;
  on_name forget_offsets;
  on_name refresh_layout;
  /// As `broker_peers::find_others_with`.
  std::function<void(const topic_name&,
                     const std::function<void(caf::expected<std::set<broker_name>>)>&)>
    find_elsewhere;
  /// As `broker_peers::check_not_missing`.
  std::function<void(const topic_name&, const confirmation&)> check_not_missing;
  /// As `consumer_groups::start_in_added_queues`.
  std::function<void(const std::vector<queue_position>&, const std::function<bool()>&,
                     const confirmation&)>
    start_groups;
  /// As in `broker_parts`.
  std::function<std::vector<local_queue>()> stored_queues;
  std::function<wall_time_ms(const local_queue&)> last_stored;
  commit_log_handle commit_log;
};

/// A broker's topics, with their creation, change and deletion. It runs in the broker's actor.
class topic_registry {
public:
  using requests =
    typed_handle<topic_changed(update_topic), topic_deleted(delete_topic),
                 topic_configs(get_topic_configs), deletion_recorded(record_deletion)>;
  using on_topic = std::function<void(const caf::expected<topic_config>&)>;

  topic_registry(const broker_context& broker, snapshot_worker& listing_worker, topic_ports ports,
                 topic_journal stored);
  topic_registry(const topic_registry&) = delete;
  topic_registry& operator=(const topic_registry&) = delete;

  requests::behavior_type behavior();

  /// All that is on disk.
  const topic_table& table() const { return journal_.table(); }
  /// Null if there is no such topic, or it is being deleted.
  const topic_config* find_open(const topic_name& topic) const;
  /// Those that are being deleted.
  std::set<topic_name> closed_topics() const;
  /// Null: there is none.
  const topic_config* first_static_topic() const;
  /// Whether the store was new, and has got topics from the other brokers.
  bool has_joined_cluster() const { return has_joined_cluster_; }

  /// Creates a topic that somebody sends to, and calls `done` once it is on disk or refused. After
  /// an error there is no call. Errors: topic_not_exist, system_busy.
  caf::error create_by_sending(const auto_create_topic& wanted, on_topic done);
  /// Likewise for the topic of a group's failed messages.
  caf::error create_for_group(const topic_name& topic, std::int32_t queues, on_topic done);
  /// Creates a topic whose messages were found, with this many queues.
  void create_found(const topic_name& topic, std::int32_t queues);
  /// Creates the topics and queues that have messages in the log, but whose creation was not
  /// copied.
  void recover_from_log();
  /// For a new store: the topics of its cluster, as a name server knows them. `is_last`: after this
  /// it has them all.
  void adopt(const std::vector<topic_config>& topics, bool is_last);
  void save_layout(set_layout change, const confirmation& done);
  /// The settings have changed; `then` is called when the system topics follow them.
  void reconfigure(const std::function<void()>& then);

  /// A slave: these are the master's topics, on disk here.
  void learn(topics_document topics);
  void learn(const topic_changes& changes);

  void save_when_due();
  /// Those that a former master has begun, or that had to wait for replicas or the disk.
  void resume_deletions();
  /// Requests that wait for a change fail with `why`.
  void end_changes(const caf::error& why);
  /// The same, and their changes are never carried out.
  void abandon_changes(const caf::error& why);

private:
  using on_outcome = std::function<void(const topic_journal::outcome&)>;

  caf::result<topic_changed> update(const update_topic& request);
  caf::result<topic_changed> create_for_producer(const topic_config& expected);
  caf::result<topic_deleted> remove(const delete_topic& request);
  caf::result<deletion_recorded> record(const record_deletion& request);
  caf::result<topic_configs> list(const get_topic_configs& query);

  bool submit_change(topic_change change, on_outcome done);
  void start_groups_in_added_queues(const topic_changes& changes, const confirmation& save);
  void end_save(const topic_changes& changes, const caf::error& failure);
  void settle(const std::vector<topic_journal::outcome>& outcomes);
  void announce(const topic_changes& changes);
  void run_deletion(const topic_name& topic, wall_time_ms missed_at = 0);
  void run_missed_deletion(const delete_topic& request);
  void widen_topic(topic_config topic, std::int32_t queues);
  void restart_journal(topic_journal journal);
  void index(const topic_name& name, const topic_config* topic);
  void index_all();

  bool is_closed(const topic_name& topic) const;
  caf::error check_room(const topic_name& topic) const;
  caf::error busy_with_changes() const;
  caf::error being_deleted(const topic_name& topic) const;

  const broker_context& broker_;
  snapshot_worker& listing_worker_;
  topic_ports ports_;
  topic_journal journal_;
  std::uint64_t generation_ = 0; ///< of the journal; the steps of an earlier one do not go on
  /// What happens once a change is on disk or refused.
  std::map<topic_journal::ticket, on_outcome> changes_;
  /// Topics whose deletion is under way, and who waits for it. They are closed to all.
  std::map<topic_name, std::vector<confirmation>> deleting_;
  /// Topics that sends are creating, and those sends in their order.
  std::map<topic_name, std::vector<on_topic>> creating_;
  std::set<topic_name> marked_; ///< all that `awaits_deletion`
  std::set<topic_name> static_topics_;
  bool has_joined_cluster_ = false;
  wall_time_ms started_at_ = broker_.wall_time();
};

} // namespace cafmq

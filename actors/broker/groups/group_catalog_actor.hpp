#pragma once

#include <caf/typed_behavior.hpp>
#include <map>
#include <set>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/context/snapshot_worker_actor.hpp"
#include "actors/broker/groups/group_ports.hpp"
#include "actors/broker/groups/send_back_table.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/adoption.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/local_group_update.hpp"
#include "messages/operations.hpp"

namespace cafmq {

/// The consumer groups that a broker has on disk, and their settings. It runs in the broker's
/// actor.
class group_catalog {
public:
  using requests =
    typed_handle<group_updated(local_group_update), group_updated(update_group),
                 group_updated(adopt_group), group_settings_table(get_group_settings),
                 group_config(get_group_config)>;

  /// `stored`: the groups from the broker's last run.
  group_catalog(const broker_context& broker, snapshot_worker& listing_worker,
                const group_ports& ports, group_listener on_listed,
                std::map<group_name, group_settings> stored);
  group_catalog(const group_catalog&) = delete;
  group_catalog& operator=(const group_catalog&) = delete;

  requests::behavior_type behavior();

  const group_map& all() const { return on_disk_; }
  /// Null for an unknown group. A change of the group invalidates the pointer.
  const group_settings* find(const group_name& group) const { return on_disk_.find(group); }
  /// It grows when `all` changes.
  std::uint64_t revision() const { return revision_; }
  /// It was deleted without its offsets. These alone do not bring it back.
  bool was_deleted(const group_name& group) const;
  /// A `%LMQ%` group that has only offsets: no settings, members or actor. MQTT has one for each
  /// client. It becomes an ordinary group when a consumer joins it or pops for it.
  bool is_light(const group_name& group) const;
  send_back_table& send_backs() { return send_backs_; }

  /// The metadata store has the group now. It gets the default settings, unless it is known.
  void add(const group_name& group);
  /// An unknown group is in use: it is known at once, and stored.
  void remember(const group_name& group);
  /// The metadata store has dropped the group. False if it was unknown.
  bool remove(const group_name& group, bool keeps_offsets);
  /// It applies at once, also where it cannot be stored. Only a master calls `saved`.
  void store_observed(const group_name& group, const observed_consumers& observed,
                      const confirmation& saved = {});

  /// A slave: these are the master's groups, on disk here.
  void learn(std::map<group_name, group_settings> groups);
  void learn(const group_changes& changes);

private:
  /// Settings on their way to the disk, on which further changes build.
  struct unsaved_settings {
    group_settings settings;
    std::size_t writes = 0;
  };

  caf::result<group_updated> change(const local_group_update& wanted);
  caf::result<group_updated> adopt(const adopt_group& moved);
  caf::result<group_settings_table> list(const get_group_settings& request);
  group_config config_of(const group_name& group) const;

  group_settings settings_before(const local_group_update& wanted) const;
  void apply_settings(const local_group_update& wanted, group_settings settings);
  void set_all(std::map<group_name, group_settings> groups);
  void note_changes(const std::map<group_name, group_settings>& before);

  const broker_context& broker_;
  snapshot_worker& listing_worker_;
  const group_ports& ports_;
  group_listener on_listed_;
  group_map on_disk_;
  std::set<group_name> deleted_; ///< their offsets were kept; it counts only without `on_disk_`
  std::uint64_t revision_ = 1;
  std::map<group_name, unsaved_settings> unsaved_;
  send_back_table send_backs_;
};

} // namespace cafmq

#pragma once

#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "actors/broker/dispatch/producer_memberships.hpp"
#include "actors/broker/dispatch/send_back_table.hpp"
#include "actors/broker/dispatch/used_topics.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/broker/shared/group_map.hpp"

namespace cafmq::front_door {

/// Groups of one kind that a broker knows; each is an actor and a line on disk.
inline constexpr std::size_t groups_max = 100'000;

/// Error: system_busy.
caf::error too_many(const state& broker, const std::string& what);

/// The groups that a broker knows, and their actors.
struct group_desk {
  /// A member of a broadcasting group that has joined this master.
  struct broadcaster {
    caf::actor_addr process{};
    std::set<topic_name> topics{};
    broadcast_position position{};
    bool was_asked = false; ///< for its positions
    bool is_joining = false;
  };
  /// A consumer or producer group of this broker. Its actors are made when they are first needed.
  struct entry {
    consumer_group_handle consumers; ///< null: none yet, or it died
    producer_group_handle producers;
    std::uint64_t producer_joins = 0; ///< that `producers` was given
    std::optional<caf::actor_clock::time_point> filters_stored{};
    std::optional<std::vector<subscription>> unsaved_filters{}; ///< until `filters_due`
    bool was_joined = false;                                    ///< so `consumers` may have members
    bool is_loading = false;
    bool is_closed = false;        ///< it is being deleted: nothing new reaches it
    std::function<void()> ended{}; ///< the deletion goes on when `consumers` has ended
    /// Requests that wait until the group's offsets are read and its actor is there.
    std::vector<std::function<void(const caf::expected<consumer_group_handle>&)>> waiting;
    std::map<client_id, broadcaster> broadcasters{};
  };

  group_map on_disk;
  std::map<group_name, entry> entries; ///< groups with actors, or about to have
  std::set<group_name> deleted; ///< their offsets were kept; it counts only without `on_disk`

  std::uint64_t revision = 1;                     ///< grows when `on_disk` changes
  std::map<caf::actor_addr, group_name> by_actor; ///< the monitored actors of `entries`
  producer_memberships memberships;               ///< for replies that name no group
  std::set<group_name> loading; ///< the entries whose stored topics are not in `used` yet
  used_topics used;             ///< by `entries`
  /// Settings on their way to the disk, on which further changes build.
  struct unsaved_settings {
    group_settings settings;
    std::size_t writes = 0;
  };
  std::map<group_name, unsaved_settings> unsaved;

  send_back_table send_backs;
  caf::actor_clock::time_point locks_from{}; ///< as in `delay_locks`

  std::uint32_t priority_pops = 0;
  lag_monitor_handle lag_monitor; ///< null until somebody looks

  /// As config/subscriptionGroup.json has them.
  void set_groups(std::map<group_name, group_settings> groups) {
    deleted.clear();
    std::erase_if(groups, [this](const auto& one) {
      return one.second.is_deleted && deleted.insert(one.first).second;
    });
    on_disk = group_map{std::move(groups)};
  }
  /// With the default settings, unless it is known.
  void add_group(const group_name& group) {
    if (!on_disk.contains(group)) on_disk.set(group, {});
    ++revision;
  }
};

/// Before a group's actor gets this.
void note_used_topics(const state& broker, const group_progress& progress);

/// Goes on with the group's actor, once it is made. Pre: there is none.
void await_group(pointer self, const group_name& group,
                 std::function<void(const caf::expected<consumer_group_handle>&)> go_on);

/// Calls `pass(delegator, actor)` with the group's actor, which is made first where there is none.
template <class Reply, class Request, class Pass>
caf::result<Reply> with_group_actor(pointer self, const Request& request, Pass pass) {
  const auto& group = request.group;
  auto& broker = self->state;
  if (!broker.groups->entries.contains(group) && broker.groups->entries.size() >= groups_max)
    return too_many(broker, "groups");
  auto& entry = broker.groups->entries[group];
  if (entry.is_closed) return being_deleted(broker, group);
  broker.groups->used.add(request);
  if (entry.consumers) return pass(*self, entry.consumers);
  if (std::ssize(entry.waiting) >= broker.config.group_members_max)
    return too_many(broker, "requests waiting for group " + group.value);
  auto promise = self->make_response_promise<Reply>();
  await_group(self, group, [=](const caf::expected<consumer_group_handle>& made) mutable {
    if (made)
      pass(promise, *made);
    else
      promise.deliver(made.error());
  });
  return promise;
}

template <class Reply, class Request>
caf::result<Reply> to_group(pointer self, const Request& request) {
  return with_group_actor<Reply>(
    self, request, [request](auto& delegator, const consumer_group_handle& group) mutable {
      return delegator.delegate(caf::actor_cast<typed_handle<Reply(Request)>>(group),
                                std::move(request));
    });
}

} // namespace cafmq::front_door

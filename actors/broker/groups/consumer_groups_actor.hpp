#pragma once

#include <caf/actor_addr.hpp>
#include <caf/typed_behavior.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/groups/broadcast_tracker_actor.hpp"
#include "actors/broker/groups/group_catalog_actor.hpp"
#include "actors/broker/groups/member_filters_actor.hpp"
#include "actors/broker/groups/used_topics.hpp"
#include "actors/broker/protocol/clock_messages.hpp"
#include "actors/broker/protocol/lock_delay.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// The actors of a broker's consumer groups: it starts them when they are needed, checks their
/// requests, and ends them for a deletion or a change of the role. It runs in the broker's actor.
class consumer_groups {
public:
  using requests =
    typed_handle<offsets_committed(commit_offsets), popped_settled(settle_popped),
                 group_joined(join_consumer_group), group_left(leave_consumer_group),
                 void(release_queues), committed_offsets(fetch_offsets), locked_queues(lock_queues),
                 void(unlock_queues), popped_settled(reclaim_popped),
                 offsets_committed(reset_offsets), offsets_committed(remove_group_topic),
                 group_deleted(delete_group), found_group_actor(find_group_actor),
                 void(group_jumped), void(filters_due), void(unlisted_topic_claimed),
                 void(merge_progress), void(delay_locks), metadata_saved(store_selections),
                 due_work(catch_up_clock)>;
  using on_actor = std::function<void(const caf::expected<consumer_group_handle>&)>;

  consumer_groups(const broker_context& broker, const group_ports& ports, group_catalog& catalog,
                  broadcast_tracker& broadcasts, group_listener on_listed)
      : broker_(broker), ports_(ports), catalog_(catalog), broadcasts_(broadcasts),
        filters_(broker, catalog, std::bind_front(&consumer_groups::store_observed, this),
                 std::move(on_listed)) {}
  consumer_groups(const consumer_groups&) = delete;
  consumer_groups& operator=(const consumer_groups&) = delete;

  requests::behavior_type behavior();

  /// Null if the group has no actor now.
  const consumer_group_handle* living(const group_name& group) const;
  /// Gives the group's actor to `go_on`; it is started first if there is none.
  void with_group(const group_name& group, on_actor go_on);
  /// Likewise for the current request: calls `forward(delegator, actor)`.
  template <class Reply, class Request, class Forward>
  caf::result<Reply> pass(const Request& request, Forward forward);
  /// Delegates the current request to its group.
  template <class Reply, class Request>
  caf::result<Reply> pass(const Request& request) {
    return pass<Reply>(request,
                       [request](auto& delegator, const consumer_group_handle& group) mutable {
                         return delegator.delegate(group, std::move(request));
                       });
  }

  /// The group is about to get offsets in this topic.
  void note_topic(const group_name& group, const topic_name& topic) { used_.add(group, topic); }
  /// The group has a consumer that keeps an order. Barriers hold for it from now on. This
  /// invalidates pointers to the group's settings.
  void note_ordered_consumer(const group_name& group,
                             bool observed_consumers::*kind = &observed_consumers::is_ordered);
  const member_filters& filters() const { return filters_; }
  /// The topic was deleted here: all groups forget their offsets in it.
  void forget_offsets_in(const topic_name& topic);
  /// Gives the groups of a topic offset 0 in the queues that are added to it, and then calls
  /// `save`. It does neither if `is_current` has become false.
  void start_in_added_queues(const std::vector<queue_position>& added,
                             const std::function<bool()>& is_current, const confirmation& save);

  /// The name of a producer group counts towards `groups_max` until its release. Error:
  /// system_busy.
  caf::error reserve_name(const group_name& group);
  void release_name(const group_name& group);

  /// Asks all members to commit what they have consumed, and goes on when they have, or soon.
  void gather_commits(std::function<void()> then);
  /// Ends all actors. `then`: their last offsets and owners are at the metadata store.
  void close(const std::function<void()>& then) { close_from({}, then); }
  /// Ends all actors at once. Requests that wait for one fail with `why`.
  void end(const caf::error& why);
  /// False when the dead actor was not a consumer group.
  bool handle_down(const caf::actor_addr& who);

private:
  using deletion_promise = caf::typed_response_promise<group_deleted>;

  struct group_entry {
    consumer_group_handle consumers; ///< null: none yet, or it died
    bool has_producers = false;      ///< as in `reserve_name`
    bool was_joined = false;         ///< so `consumers` may have members
    bool is_loading = false;
    bool is_closed = false;        ///< it is being deleted: nothing new reaches it
    std::function<void()> ended{}; ///< the deletion goes on when `consumers` has ended
    /// Requests that wait until the group's offsets are read and its actor is there.
    std::vector<on_actor> waiting;
  };

  // consumer_groups_actor.cpp
  caf::error check_room(const group_name& group) const;
  caf::error being_deleted(const group_name& group) const;
  void await_group(const group_name& group, on_actor go_on);
  void save_and_load(const group_name& group);
  void load(const group_name& group);
  void loaded(const group_name& group, const caf::expected<group_progress>& stored);
  void note_used_topics(const group_progress& progress);
  void store_starts(const group_name& group, const std::vector<queue_position>& starts);
  void save_commits_in(const std::set<topic_name>& topics, const std::function<void()>& then);
  void merge(const merge_progress& theirs);
  void close_from(const group_name& first, const std::function<void()>& then);
  void close_group(const group_name& group, const consumer_group_handle& actor,
                   const countdown& open);

  // group_requests_actor.cpp
  caf::result<group_joined> join(const join_consumer_group& request);
  caf::result<group_left> leave(const leave_consumer_group& request);
  void release(const release_queues& notice);
  caf::result<offsets_committed> commit(const commit_offsets& request);
  caf::result<offsets_committed> commit_light_group(const commit_offsets& request);
  /// Also of a group that is not there yet: it begins where that says.
  caf::result<offsets_committed> reset(const reset_offsets& request);
  caf::result<committed_offsets> fetch(const fetch_offsets& request);
  caf::result<locked_queues> lock(const lock_queues& request);
  void unlock(const unlock_queues& notice);
  caf::result<popped_settled> settle(settle_popped& request);
  caf::result<popped_settled> reclaim(const reclaim_popped& request);
  caf::result<offsets_committed> remove_topic(const remove_group_topic& request);
  caf::result<found_group_actor> find_actor(const find_group_actor& request);

  // observed_consumers_actor.cpp
  void store_observed(const group_name& group, const observed_consumers& observed);
  void when_known(const group_name& group, const std::function<void(const group_settings&)>& then);
  void note_subscriptions(const join_consumer_group& joined, bool is_admitted);
  void take_jumps(const group_jumped& notification);

  // group_deletion_actor.cpp
  /// Unless forced, not while it has members. After an error the group is still there, maybe
  /// without its offsets, and can be deleted again.
  caf::result<group_deleted> remove(const delete_group& request);
  caf::result<group_deleted> remove_unknown(const delete_group& request);
  void refuse_members(const delete_group& request, const consumer_group_handle& actor,
                      const confirmation& go_on);
  void close_and_drop(const delete_group& request, const consumer_group_handle& actor,
                      deletion_promise promise);
  void drop(const delete_group& request, deletion_promise promise);

  const broker_context& broker_;
  const group_ports& ports_;
  group_catalog& catalog_;
  broadcast_tracker& broadcasts_;
  member_filters filters_;                         ///< only of `entries_`
  std::map<group_name, group_entry> entries_;      ///< groups with actors, or about to have
  std::map<caf::actor_addr, group_name> by_actor_; ///< the monitored actors of `entries_`
  std::set<group_name> loading_; ///< the entries whose stored topics are not in `used_` yet
  used_topics used_;             ///< by `entries_`
  caf::actor_clock::time_point locks_from_{}; ///< as in `delay_locks`
};

template <class Reply, class Request, class Forward>
caf::result<Reply> consumer_groups::pass(const Request& request, Forward forward) {
  const auto& group = request.group;
  if (auto refused = check_room(group)) return refused;
  auto& entry = entries_[group];
  if (entry.is_closed) return being_deleted(group);
  used_.add(request);
  if (entry.consumers) return forward(*broker_.actor(), entry.consumers);
  if (std::ssize(entry.waiting) >= broker_.config().group_members_max)
    return too_many(broker_.config(), "requests waiting for group " + group.value);
  auto promise = broker_.promise<Reply>();
  await_group(group, [promise, send = std::move(forward)](
                       const caf::expected<consumer_group_handle>& made) mutable {
    if (made)
      send(promise, *made);
    else
      promise.deliver(made.error());
  });
  return promise;
}

} // namespace cafmq

#include <utility>

#include "actors/broker/groups/consumer_groups_actor.hpp"
#include "actors/broker/lanes/lane_coordinator_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/support/log.hpp"

namespace cafmq {

caf::result<group_deleted> consumer_groups::remove(const delete_group& request) {
  broker_.audit(change_text(request));
  if (catalog_.find(request.group) == nullptr) return remove_unknown(request);
  if (auto refused = ports_.lanes().check_deletion(request.group)) return refused;
  auto promise = broker_.promise<group_deleted>();
  with_group(request.group, [=, this](const caf::expected<consumer_group_handle>& made) mutable {
    if (!made) {
      promise.deliver(made.error());
      return;
    }
    refuse_members(request, *made, [=, this, actor = *made](const caf::error& refusal) mutable {
      if (refusal)
        promise.deliver(refusal);
      else
        close_and_drop(request, actor, promise);
    });
  });
  return promise;
}

/// An earlier deletion, here or at Apache's broker, may have left offsets.
caf::result<group_deleted> consumer_groups::remove_unknown(const delete_group& request) {
  if (!request.is_forced && !catalog_.was_deleted(request.group))
    return no_group(broker_.config(), request.group);
  if (request.keeps_offsets) return group_deleted{};
  auto& entry = entries_[request.group];
  if (entry.is_loading || entry.consumers || std::exchange(entry.is_closed, true))
    return make_error(errc::system_busy, "group " + request.group.value
                                           + " is being created or deleted; try again in a moment");
  auto promise = broker_.promise<group_deleted>();
  drop(request, promise);
  return promise;
}

/// Goes on without an error when the group has no members, or the deletion is forced.
void consumer_groups::refuse_members(const delete_group& request,
                                     const consumer_group_handle& actor,
                                     const confirmation& go_on) {
  if (request.is_forced) return go_on({});
  broker_.request(actor, get_group_summary{})
    .then(
      [=](const group_summary& summary) {
        if (summary.members == 0) return go_on({});
        go_on(make_error(errc::no_permission,
                         "group " + request.group.value + " has " + std::to_string(summary.members)
                           + " members, so it is not deleted; stop them first"));
      },
      [=](const caf::error& why) { go_on(why); });
}

/// The group had no members a moment ago. The second look counts those that have joined since, and
/// later ones are refused.
void consumer_groups::close_and_drop(const delete_group& request,
                                     const consumer_group_handle& actor, deletion_promise promise) {
  auto& entry = entries_[request.group];
  if (std::exchange(entry.is_closed, true)) {
    promise.deliver(being_deleted(request.group));
    return;
  }
  refuse_members(request, actor, [=, this](const caf::error& refusal) mutable {
    auto& closed = entries_[request.group];
    if (refusal) {
      closed.is_closed = false;
      promise.deliver(refusal);
      return;
    }
    closed.ended = [=, this] { drop(request, promise); };
    broker_.actor()->send_exit(actor, caf::exit_reason::user_shutdown);
  });
}

/// The group's actor has ended, and with it everything that it had to say of offsets.
void consumer_groups::drop(const delete_group& request, deletion_promise promise) {
  const auto group = request.group;
  const bool keeps_offsets = request.keeps_offsets;
  broker_.request(broker_.metadata_store(), drop_group{group, keeps_offsets})
    .then(
      [=, this](const metadata_saved&) mutable {
        const bool was_known = catalog_.remove(group, keeps_offsets);
        broadcasts_.forget(group);
        filters_.forget(group);
        if (entries_[group].has_producers)
          entries_[group].is_closed = false;
        else
          entries_.erase(group);
        used_.remove(group);
        if (was_known)
          log::info("group-deleted", "consumer group ", group, " was deleted",
                    keeps_offsets ? "; its offsets are kept" : " with its offsets");
        broker_.confirm_definitions(deliver_if_confirmed(promise, group_deleted{}));
      },
      [=, this](caf::error& why) mutable {
        entries_[group].is_closed = false;
        promise.deliver(std::move(why));
      });
}

} // namespace cafmq

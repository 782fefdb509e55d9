#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/errors.hpp"

namespace cafmq::front_door {

namespace {

using deletion = caf::typed_response_promise<group_deleted>;

/// The group's actor has ended, and with it everything that it had to say of offsets.
void drop(pointer self, const delete_group& request, deletion promise) {
  const auto group = request.group;
  const bool keeps_offsets = request.keeps_offsets;
  make_request(self, self->state.parts.metadata_store, caf::infinite,
               drop_group{group, keeps_offsets})
    .then(
      [=](const metadata_saved&) mutable {
        auto& groups = *self->state.groups;
        const bool had_tombstone = groups.deleted.erase(group) > 0;
        const bool was_known = groups.on_disk.erase(group) || had_tombstone;
        if (keeps_offsets) groups.deleted.insert(group);
        note_group_changes(self, {{group, {}}});
        groups.send_backs.forget(group);
        groups.entries[group].broadcasters.clear();
        if (groups.entries[group].producers)
          groups.entries[group].is_closed = false;
        else
          groups.entries.erase(group);
        groups.used.remove(group);
        self->state.parts.counters->topics.forget(group);
        if (was_known)
          log::info("group-deleted", "consumer group ", group, " was deleted",
                    keeps_offsets ? "; its offsets are kept" : " with its offsets");
        confirm_definitions(self, deliver_if_confirmed(promise, group_deleted{}));
      },
      [=](caf::error& why) mutable {
        self->state.groups->entries[group].is_closed = false;
        promise.deliver(std::move(why));
      });
}

/// Goes on without an error when the group has no members, or the deletion is forced.
void refuse_members(pointer self, const delete_group& request, const consumer_group_handle& actor,
                    const std::function<void(const caf::error&)>& go_on) {
  if (request.is_forced) return go_on({});
  make_request(self, actor, caf::infinite, get_group_summary{})
    .then(
      [=](const group_summary& summary) {
        if (summary.members == 0) return go_on({});
        go_on(make_error(errc::no_permission,
                         "group " + request.group.value + " has " + std::to_string(summary.members)
                           + " members, so it is not deleted; stop them first"));
      },
      [=](const caf::error& why) { go_on(why); });
}

/// Pre: nobody was in the group a moment ago. Who has joined since is counted by the second look,
/// who comes later is refused.
void close_and_drop(pointer self, const delete_group& request, const consumer_group_handle& actor,
                    deletion promise) {
  auto& entry = self->state.groups->entries[request.group];
  if (std::exchange(entry.is_closed, true)) {
    promise.deliver(being_deleted(self->state, request.group));
    return;
  }
  refuse_members(self, request, actor, [=](const caf::error& refusal) mutable {
    auto& closed = self->state.groups->entries[request.group];
    if (refusal) {
      closed.is_closed = false;
      promise.deliver(refusal);
      return;
    }
    closed.ended = [=] { drop(self, request, promise); };
    self->send_exit(actor, caf::exit_reason::user_shutdown);
  });
}

/// An earlier deletion, here or at Apache's broker, may have left offsets.
caf::result<group_deleted> remove_unknown(pointer self, const delete_group& request) {
  if (!request.is_forced && !was_deleted(self->state, request.group))
    return no_group(self->state, request.group);
  if (request.keeps_offsets) return group_deleted{};
  auto& entry = self->state.groups->entries[request.group];
  if (entry.is_loading || entry.consumers || std::exchange(entry.is_closed, true))
    return make_error(errc::system_busy, "group " + request.group.value
                                           + " is being created or deleted; try again in a moment");
  deletion promise = self->make_response_promise<group_deleted>();
  drop(self, request, promise);
  return promise;
}

} // namespace

caf::result<group_deleted> remove_group(pointer self, const delete_group& request) {
  if (settings_of(self->state, request.group) == nullptr) return remove_unknown(self, request);
  if (auto refused = self->state.lanes->check_deletion(request.group)) return refused;
  deletion promise = self->make_response_promise<group_deleted>();
  with_group(self, request.group, [=](const caf::expected<consumer_group_handle>& made) mutable {
    if (!made) {
      promise.deliver(made.error());
      return;
    }
    refuse_members(self, request, *made, [=, actor = *made](const caf::error& refusal) mutable {
      if (refusal)
        promise.deliver(refusal);
      else
        close_and_drop(self, request, actor, promise);
    });
  });
  return promise;
}

} // namespace cafmq::front_door

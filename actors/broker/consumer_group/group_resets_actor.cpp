#include "actors/broker/consumer_group/group_resets_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/metadata_messages.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"

namespace cafmq::consumers {

namespace {

/// Broadcasting members keep their own offsets. Only remoting ones can be told to change them.
caf::result<offsets_committed> move_broadcasters(pointer self, const reset_offsets& request) {
  const auto& state = self->state;
  const auto& members = state.membership.members();
  const auto can_be_told = [&](const auto& one) { return is_choosing(state, one.first); };
  if (members.empty() || !std::ranges::all_of(members, can_be_told))
    return make_error(errc::no_permission,
                      "group " + state.parts.group.value
                        + " was not reset, because its consumers store their own offsets; only "
                          "running RocketMQ clients can be reset");
  tell_choosing_members(self, group_moved{state.parts.group, request.positions});
  return offsets_committed{};
}

/// Commits are written at intervals, and a reset at once: a crash must not undo what was confirmed.
void confirm_when_stored(pointer self, caf::typed_response_promise<offsets_committed> promise) {
  tell_offsets(self);
  tell_owners(self);
  save_pops(self);
  auto& open = self->state.unconfirmed_resets;
  const auto respond =
    [self, one = open.insert(open.end(), {{}, std::move(promise)})](const caf::error& why) {
      why ? one->promise.deliver(why) : one->promise.deliver(offsets_committed{});
      self->state.unconfirmed_resets.erase(one);
    };
  const auto confirm = [=](const metadata_saved&) {
    make_request(self, caf::actor_cast<metadata_history_handle>(self->state.parts.metadata_store),
                 caf::infinite, confirm_metadata{})
      .then([=](const send_receipt& receipt) { respond(refusal_in(receipt)); }, respond);
  };
  make_request(self, self->state.parts.metadata_store, caf::infinite, flush_metadata{})
    .then(confirm, [=](const caf::error& why) {
      respond(make_error(
        errc::io_error,
        "group " + self->state.parts.group.value
          + " was reset, but a crash would undo the reset until its offsets are written: "
          + sentence(why)));
    });
}

} // namespace

caf::result<offsets_committed> reset(pointer self, const reset_offsets& request) {
  auto& state = self->state;
  if (state.membership.model() == message_model::broadcasting)
    return move_broadcasters(self, request);
  if (request.positions.empty()) return offsets_committed{};
  // Such a native consumer owns no queue, so it would not hear of the reset, and commit over it.
  for (const auto& [client, member] : state.membership.members())
    if (!has_a_say(member.sharing) && !is_choosing(state, client))
      return make_error(errc::no_permission,
                        "group " + request.group.value + " was not reset, because its consumer "
                          + client.value
                          + " assigns its queues itself; stop it first, or let it seek");
  for (const auto& position : request.positions)
    state.resets.insert_or_assign(position.queue, position.offset);
  for (const auto& position : request.positions) {
    const auto is_here = [&](const auto& one) {
      return stored_queue_of(one.queue) == position.queue;
    };
    if (state.pops.queues.contains(position.queue)
        || std::ranges::any_of(state.parts.popped, is_here))
      end_popping(self, position.queue);
    // Its member hears of it, and claims the queue again to go on there.
    if (state.resets.contains(position.queue)) tell(self, state.owners.revoke(position.queue));
  }
  // Only now may it be confirmed: the pops of all queues have ended.
  auto promise = self->make_response_promise<offsets_committed>();
  group_reset wanted{{}, promise};
  for (const auto& position : request.positions)
    if (state.resets.contains(position.queue)) wanted.open.insert(position.queue);
  if (wanted.open.empty())
    confirm_when_stored(self, promise);
  else
    state.waiting_resets.push_back(std::move(wanted));
  self->send(self, rebalance{});
  return promise;
}

void abandon_resets(pointer self) {
  auto& state = self->state;
  for (auto* resets : {&state.waiting_resets, &state.unconfirmed_resets})
    for (auto& one : *resets)
      one.promise.deliver(make_error(
        errc::outcome_unknown, "group " + state.parts.group.value
                                 + " has stopped on this broker during the reset; repeat it"));
}

void keep_from_members(const consumer_group_state& state,
                       std::map<local_queue, group_member>& wanted) {
  for (const auto& [queue, offset] : state.resets)
    wanted.erase(queue);
}

bool move_free_queues(pointer self) {
  auto& state = self->state;
  group_moved news{state.parts.group, {}};
  const auto moved = std::erase_if(state.resets, [&](const auto& one) {
    const auto& [queue, offset] = one;
    if (state.owners.is_in_use(queue)) return false;
    const auto before = state.offsets.find(queue);
    note_skipped(state, queue, std::max(before.offset, queue_offset{0}), offset);
    if (!planted(bug::ignore_reset))
      state.offsets.commit({queue, offset, {before.history.topic_created, 0}});
    state.progress.moved(queue, self->clock().now());
    log::info("group-reset", "an operator reset group ", state.parts.group, " from ",
              log::as{"from", before.offset.value}, " to ", log::as{"to", offset.value},
              " in queue ", queue.id, " of topic ", queue.topic);
    for (auto& waiting : state.waiting_resets)
      waiting.open.erase(queue);
    news.positions.push_back({queue, offset});
    state.reset_queues.insert(queue);
    state.unowned_resets.insert(queue);
    state.early_commits.erase(queue);
    state.joined_since_reset.clear();
    return true;
  });
  if (!news.positions.empty()) tell_choosing_members(self, news);
  std::erase_if(state.waiting_resets, [=](group_reset& one) {
    if (!one.open.empty()) return false;
    confirm_when_stored(self, one.promise);
    return true;
  });
  return moved > 0;
}

} // namespace cafmq::consumers

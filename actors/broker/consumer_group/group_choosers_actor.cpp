#include "actors/broker/consumer_group/group_choosers_actor.hpp"

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/queue_assignment.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "actors/rules/start_position.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers {

namespace {

/// Clients that an earlier master has served come first.
constexpr std::size_t resumed_max = 10'000;
/// For this long, a commit without a heartbeat before it may be from one of them.
constexpr wall_time_ms anonymous_commits_wait = 120'000;

bool doubts_positions(const consumer_group_state& state) {
  return state.parts.lossy_takeover && state.resumed.size() < resumed_max
         && !planted(bug::trust_carried_offsets);
}

group_moved stored_positions(const consumer_group_state& state) {
  group_moved result{state.parts.group, {}};
  for (const auto& [queue, progress] : state.offsets.all())
    result.positions.push_back(state.offsets.position_of(queue));
  return result;
}

void move_member(pointer self, const group_member& who, group_moved to) {
  using choosing_handle = typed_handle<void(group_moved)>;
  if (const auto& process = self->state.processes.at(who.process); process.node() == self->node())
    self->send(caf::actor_cast<choosing_handle>(process), std::move(to));
}

void undo_early_commits(pointer self) {
  auto& state = self->state;
  std::erase_if(state.early_commits, [&](const auto& entry) {
    const auto& [queue, early] = entry;
    if (self->current_sender() != early.sender) return false;
    if (state.offsets.find(queue).offset != early.offset) return true;
    state.offsets.commit(early.replaced);
    state.progress.moved(queue, self->clock().now());
    save_soon(self);
    return true;
  });
}

} // namespace

caf::result<chosen_queues> choose(pointer self, const choose_queues& wanted) {
  const auto& state = self->state;
  if (!state.queues.knows(wanted.topic))
    return make_error(errc::service_not_available, "group " + state.parts.group.value
                                                     + " does not know the queues of topic "
                                                     + wanted.topic.value + " yet");
  const auto& queues = state.queues.of(wanted.topic);
  std::vector<sharing_member> members;
  for (const auto& [client, member] : state.membership.members())
    if (member.sharing.strategy == choosing_strategy)
      members.push_back({client, {wanted.strategy}});
  auto mode = wanted.mode.value_or(state.default_mode);
  if (is_retry_topic(wanted.topic)) mode.pops = false;
  return chosen_queues{assign_queues_to(wanted.client, queues, members, mode), mode.pops};
}

void resume_at_committed(pointer self, const group_member& who) {
  const auto& state = self->state;
  if (!is_choosing(state, who.client) || state.membership.model() != message_model::clustering)
    return;
  move_member(self, who, stored_positions(state));
}

void resume_after_takeover(pointer self, const group_member& who,
                           const join_consumer_group& joined) {
  auto& state = self->state;
  if (!doubts_positions(state) || !state.resumed.insert(who.client).second || !joined.is_push_client
      || joined.model != message_model::clustering)
    return;
  auto to = stored_positions(state);
  // The group's first commit may be lost, too. It began at the start, as it would now.
  for (const auto& one : joined.subscriptions)
    for (local_queue queue{one.topic, {}};
         state.parts.read_queues && queue.id.value < state.parts.read_queues(one.topic);
         ++queue.id.value)
      if (const auto min = state.parts.bounds(queue).min;
          state.offsets.find(queue).offset == no_offset
          && (joined.from == consume_from::first_offset
              || is_young_queue(first_local(state, queue))))
        to.positions.push_back({queue, min});
  move_member(self, who, std::move(to));
}

void resume_after_reset(pointer self, const group_member& who, const join_consumer_group& joined) {
  auto& state = self->state;
  const bool is_assigned = takes_part(joined.sharing) && !is_choosing(state, who.client);
  if (state.reset_queues.empty() || !(joined.is_push_client || is_assigned)
      || joined.model != message_model::clustering || state.joined_since_reset.size() >= resumed_max
      || !state.joined_since_reset.insert(who.client).second)
    return;
  if (is_assigned) // it drops the queues that it had, and gets them again at the stored offsets
    return self->send(
      state.processes.at(who.process),
      queue_assignment{state.parts.group, state.broker, state.owners.next_revision(), {}});
  undo_early_commits(self);
  auto to = stored_positions(state);
  std::erase_if(to.positions,
                [&](const queue_position& one) { return !state.reset_queues.contains(one.queue); });
  move_member(self, who, std::move(to));
}

void note_early_commit(pointer self, const commit_offsets& request) {
  auto& state = self->state;
  const auto sender = caf::actor_cast<caf::actor_addr>(self->current_sender());
  if (!request.may_be_carried || state.tickets.contains(sender)) return;
  for (const auto& one : request.positions) {
    if (!state.reset_queues.contains(one.queue)) continue;
    const auto stored = state.offsets.position_of(one.queue);
    auto& early = state.early_commits[one.queue];
    if (early.sender != sender || early.offset != stored.offset) early = {sender, stored, {}};
    early.offset = one.offset;
  }
}

queue_offset check_position(const consumer_group_state& state, const claim_queue& wanted) {
  if (!wanted.is_carried || !was_deleted(state, wanted.queue.topic)) return no_offset;
  const auto stored = std::max(state.offsets.find(wanted.queue).offset, queue_offset{0});
  return stored < wanted.from ? stored : no_offset;
}

queue_offset check_broadcast_position(pointer self, const claim_queue& wanted) {
  auto& state = self->state;
  const auto& [queue, client] = std::tie(wanted.queue, wanted.client);
  if (was_deleted(state, queue.topic)) {
    if (wanted.is_start && state.restarted.add(queue, client)) save_soon(self);
    if (wanted.is_carried && !state.restarted.contains(queue, client)) return {0};
  }
  if (!doubts_positions(state)) return no_offset;
  const auto& past = state.parts.past;
  const auto kept = past.settle(queue, wanted.from, past.epoch() - 1);
  if (wanted.is_carried && kept < wanted.from && !state.resumed_readers.contains(queue, client))
    return kept;
  state.resumed_readers.add(queue, client);
  return no_offset;
}

caf::error check_carried(const consumer_group_state& state, const commit_offsets& request) {
  if (!request.may_be_carried) return {};
  const auto is_of_former_topic = [&](const queue_position& one) {
    return one.offset.value > 0 && one.history.topic_created == 0
           && was_deleted(state, one.queue.topic)
           && one.offset > state.offsets.find(one.queue).offset;
  };
  if (!request.client.value.empty() && std::ranges::any_of(request.positions, is_of_former_topic))
    return make_error(errc::system_busy,
                      "the topic was created again; pull from it before you commit an offset");
  const auto is_recent = [&](wall_time_ms since) {
    return state.parts.clock() - since <= anonymous_commits_wait;
  };
  const bool doubts_all =
    doubts_positions(state) && !state.resumed.contains(request.client)
    && (!request.client.value.empty() || is_recent(*state.parts.lossy_takeover));
  const bool may_miss_reset = state.resets_inherited && is_recent(*state.resets_inherited)
                              && !state.joined_since_reset.contains(request.client);
  const auto is_ahead = [&](const queue_position& one) {
    return (doubts_all || (may_miss_reset && state.unowned_resets.contains(one.queue)))
           && one.offset > state.offsets.find(one.queue).offset;
  };
  if (std::ranges::none_of(request.positions, is_ahead)) return {};
  return make_error(errc::system_busy,
                    "the broker has just taken over, and moves the offsets of group "
                      + request.group.value
                      + " forward only after a heartbeat; try again in two minutes");
}

} // namespace cafmq::consumers

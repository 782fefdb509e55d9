#include "actors/broker/consumer_group/consumer_group_actor.hpp"

#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_claims_actor.hpp"
#include "actors/broker/consumer_group/group_lane_actor.hpp"
#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_lite_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/group_resets_actor.hpp"
#include "actors/broker/consumer_group/group_views_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/rules/client_cut_off.hpp"
#include "actors/rules/heartbeat.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

using namespace consumers;
using farewell = ownership_table::farewell;

/// A revision is this many times a wall time in milliseconds: a new group actor begins above all
/// that the one before it gave, unless that gave more than a thousand a millisecond all its life.
constexpr std::int64_t revisions_per_ms = 1'000;

/// Who sends, as the member that `client` names; a sign of life.
group_member hear(pointer self, const client_id& client) {
  auto& state = self->state;
  auto known = state.tickets.find(caf::actor_cast<caf::actor_addr>(self->current_sender()));
  group_member who{client, known == state.tickets.end() ? 0 : known->second};
  state.owners.hear(who, self->clock().now());
  state.membership.hear(client, who.process, self->clock().now());
  return who;
}

void push_assignment(pointer self, const group_member& who) {
  auto& state = self->state;
  auto to = state.processes.find(who.process);
  auto assigned = state.owners.assignment_of(who);
  if (assigned.revision == 0 || to == state.processes.end()) return;
  queue_assignment letter{state.parts.group, state.broker, assigned.revision, {}};
  for (auto& queue : assigned.queues) {
    const auto [committed, history] = state.offsets.find(queue);
    letter.queues.push_back({std::move(queue), committed, history});
  }
  self->send(to->second, std::move(letter));
}

} // namespace

void consumers::schedule_rebalance(pointer self) {
  if (self->state.is_rebalance_due) return;
  self->state.is_rebalance_due = true;
  self->send(self, rebalance{});
}

void consumers::tell(pointer self, const ownership_table::news& news) {
  for (const auto& who : news)
    push_assignment(self, who);
  if (move_free_queues(self)) schedule_rebalance(self);
  wake_pops(self);
  save_soon(self);
}

namespace {

/// Waits until the broker has told the queues of all topics: a member that comes back to a new
/// group actor would else lose its queues for a moment.
void share_out(pointer self) {
  auto& state = self->state;
  state.is_rebalance_due = false;
  for (const auto& [topic, subscription] : state.membership.subscriptions())
    if (!state.queues.knows(topic)) return;
  auto sharers = state.membership.sharers();
  std::vector<group_member> members;
  for (const auto& sharer : sharers)
    members.push_back(sharer.member());
  const auto now = self->clock().now();
  const auto held = state.former.hold(members, now);
  auto fixed = state.owners.claimed();
  for (const auto& [queue, who] : held.owners)
    if (who.client.value.empty()) fixed.insert(queue);
  auto wanted = state.queues.wanted_owners(sharers, fixed);
  for (const auto& queue : state.queues.local())
    if (auto one = held.owners.find(queue); one != held.owners.end() && !fixed.contains(queue))
      wanted.insert_or_assign(queue, one->second);
  keep_from_members(state, wanted);
  tell(self, state.owners.want(members, wanted, now));
  watch_deadline(self);
  if (held.is_passing) schedule_rebalance(self);
}

/// The group's topics are others: asks the broker for their queues.
void watch_subscriptions(pointer self) {
  auto& state = self->state;
  watch_topics wanted;
  for (const auto& [topic, subscription] : state.membership.subscriptions())
    wanted.topics.push_back(topic);
  state.queues.keep(wanted.topics);
  self->send(state.parts.host, std::move(wanted));
}

void release_process(pointer self, group_membership::process ticket) {
  auto& state = self->state;
  const auto& members = state.membership;
  if (!members.clients_of(ticket).empty() || !members.replaced_of(ticket).empty()) return;
  auto process = state.processes.find(ticket);
  if (process == state.processes.end()) return;
  auto address = process->second.address();
  state.processes.erase(process);
  state.forwarded.erase(ticket);
  state.tickets.erase(address);
  self->demonitor(address);
}

/// After members went: what was theirs is free.
void clear_up(pointer self, const std::vector<group_member>& gone, farewell how) {
  auto& state = self->state;
  if (gone.empty()) return;
  for (const auto& who : gone) {
    state.owners.remove(who, how);
    settle_commit(self, who);
    end_pops_of(self, who.client);
    if (how == farewell::left) state.pops.lite.subscriptions.remove(who.client);
    if (how == farewell::left) state.former.end_locks(who.client);
  }
  state.is_deserted = how == farewell::silent;
  save_soon(self);
  if (state.membership.subscriptions().empty()) watch_subscriptions(self);
  schedule_rebalance(self);
  tell_choosing_members(self, members_changed{state.parts.group, state.notifies_members});
}

/// The client is back in another process. What the former one has is asked back from it as from any
/// other owner, so that the two are never at work in one queue. A frozen one is not waited for.
/// A consumer that has only changed its connection keeps its locks.
void replace(pointer self, const group_member& former, const group_member& next,
             const group_membership::join_outcome& joined) {
  auto& state = self->state;
  if (joined.is_reconnection || direct_member(state, former) != former)
    state.owners.transfer_claims(former, next);
  else
    log::warn("member-replaced", former.client, " has joined group ", state.parts.group,
              " again from another process, which replaces the first");
  state.owners.expect_by(former, self->clock().now() + std::chrono::milliseconds{500});
  schedule_rebalance(self); // first, since a release counts only once its queue is asked back
  self->send(state.processes.at(former.process), member_replaced{state.parts.group, state.broker});
}

caf::result<group_joined> join(pointer self, const join_consumer_group& request) {
  auto& state = self->state;
  auto address = caf::actor_cast<caf::actor_addr>(self->current_sender());
  if (!address) return make_error(errc::invalid_parameter, "a join request needs a sender");
  auto who = hear(self, request.client);
  const auto is_known = who.process != 0;
  if (!is_known) who.process = state.next_ticket;
  const bool was_replaced = state.membership.was_replaced(who.client, who.process);
  auto joined = state.membership.join(request, who.process, self->clock().now());
  if (!joined) return joined.error();
  state.notifies_members = request.notifies_members;
  if (was_replaced && joined->is_new) resume_at_committed(self, who);
  if (!is_known) {
    ++state.next_ticket;
    state.tickets[address] = who.process;
    state.processes[who.process] = caf::actor_cast<group_member_handle>(self->current_sender());
    self->monitor(address);
  }
  resume_after_takeover(self, who, request);
  if (!is_known) resume_after_reset(self, who, request);
  if (joined->replaced) replace(self, {request.client, *joined->replaced}, who, *joined);
  if (joined->is_new || joined->replaced)
    tell_choosing_members(self, members_changed{state.parts.group, state.notifies_members});
  if (joined->is_new) log::info("member-joined", request.client, " joins group ", request.group);
  if (joined->changed_topics) watch_subscriptions(self);
  auto warning = state.membership.wishes().disagreement(request.group, request.client);
  if (joined->disagrees) log::warn("subscriptions-differ", warning, log::about(request.group));
  if (joined->changed_topics || joined->changed_shares)
    schedule_rebalance(self);
  else
    push_assignment(self, who); // in case that an earlier one got lost
  return group_joined{state.owners.assignment_of(who).revision, state.heartbeat,
                      std::move(warning)};
}

caf::result<group_left> leave(pointer self, const leave_consumer_group& request) {
  auto& state = self->state;
  const auto who = hear(self, request.client);
  auto member = state.membership.members().find(request.client);
  if (state.membership.was_replaced(who.client, who.process))
    state.membership.forget_replaced(who.client, who.process);
  else if (member != state.membership.members().end() && member->second.sender == who.process)
    state.membership.leave(request.client);
  else
    return group_left{};
  log::info("member-left", request.client, " leaves group ", request.group);
  clear_up(self, {who}, farewell::left);
  release_process(self, who.process);
  return group_left{};
}

void bury(pointer self, const caf::down_msg& down) {
  auto& state = self->state;
  auto known = state.tickets.find(down.source);
  if (known == state.tickets.end()) return;
  const auto process = known->second;
  state.processes.erase(process);
  state.forwarded.erase(process);
  state.tickets.erase(known);
  std::vector<group_member> gone;
  for (const auto& client : state.membership.replaced_of(process)) {
    state.membership.forget_replaced(client, process);
    gone.push_back({client, process});
  }
  for (const auto& client : state.membership.clients_of(process)) {
    state.membership.leave(client);
    gone.push_back({client, process});
    log::info("member-died", client, " of group ", state.parts.group,
              " died; its queues are reassigned");
  }
  if (cut_off_or_normal(down.reason)) keep_locks(self, process);
  clear_up(self, gone, farewell::silent);
  if (state.pops.queues.empty()) return;
  for (const auto& who : gone)
    self->delayed_send(self, std::chrono::milliseconds{10}, end_last_pops{who.client});
}

void expire(pointer self) {
  auto& state = self->state;
  std::map<client_id, group_membership::process> senders;
  for (const auto& [client, member] : state.membership.members())
    senders[client] = member.sender;
  std::vector<group_member> silent;
  for (const auto& client : state.membership.expire(self->clock().now())) {
    silent.push_back({client, senders.at(client)});
    log::warn("member-expired", client, " of group ", state.parts.group,
              " timed out; its queues are reassigned");
  }
  clear_up(self, silent, farewell::silent);
  for (const auto& who : silent)
    release_process(self, who.process);
}

/// A member whose program names its queues takes part in nothing but offsets.
bool names_its_queues(const consumer_group_state& state, const client_id& client) {
  auto member = state.membership.members().find(client);
  return member != state.membership.members().end() && !takes_part(member->second.sharing)
         && !is_choosing(state, client);
}

/// A commit by a member whose queue was taken from it is from before that, and has no effect. One
/// that counts messages which the log has lost is told where the group goes on.
bool commit(pointer self, const group_member& who, const std::vector<queue_position>& positions) {
  auto& state = self->state;
  if (is_on_standby(state, who)) return true;
  const auto may_all = names_its_queues(state, who.client);
  auto has_room = true;
  auto is_set_back = false;
  for (const auto& position : positions) {
    if (!may_all && !state.owners.may_commit(who, position.queue)) continue;
    const auto before = state.offsets.find(position.queue).offset;
    if (position.offset < before && state.handed_over.contains(position.queue.topic)) continue;
    const auto outcome = state.offsets.commit(position);
    const auto after = state.offsets.find(position.queue).offset;
    if (before == no_offset && after != before && state.parts.first_read)
      note_start(state, position.queue,
                 std::min(after, state.parts.first_read(position.queue).value_or(after)));
    if (after != before)
      state.progress.consumed(position.queue, before, after, self->clock().now());
    has_room = has_room && outcome != offset_table::outcome::no_room;
    is_set_back = is_set_back || outcome == offset_table::outcome::set_back;
  }
  if (state.offsets.has_changes()) save_soon(self);
  if (is_set_back) push_assignment(self, who);
  return has_room;
}

caf::result<offsets_committed> take_commit(pointer self, const commit_offsets& request) {
  if (auto refused = check_carried(self->state, request)) return refused;
  note_early_commit(self, request);
  const auto who = hear(self, request.client);
  const auto has_room = commit(self, who, request.positions);
  settle_commit(self, who);
  if (has_room) return offsets_committed{};
  return make_error(errc::system_busy, "group " + request.group.value
                                         + " can store offsets for at most "
                                         + std::to_string(offset_table::queues_max) + " queues");
}

void release(pointer self, const release_queues& notice) {
  const auto who = hear(self, notice.client);
  commit(self, who, notice.queues);
  std::vector<local_queue> queues;
  for (const auto& position : notice.queues)
    queues.push_back(position.queue);
  if (is_choosing(self->state, who.client)) return release_claims(self, who, std::move(queues));
  for (const auto& queue : queues)
    self->state.former.end_lock(queue, who.client);
  tell(self, self->state.owners.release(who, queues));
}

/// The topic was deleted. Its queues are shared out anew once their owners have given them back.
void forget(pointer self, const topic_name& topic) {
  auto& state = self->state;
  tell(self, state.owners.forget(topic, self->clock().now()));
  watch_deadline(self);
  schedule_rebalance(self);
  state.progress.forget(topic);
  state.former.forget(topic);
  std::erase_if(state.unowned_resets, [&](const auto& queue) { return queue.topic == topic; });
  std::erase_if(state.early_commits, [&](const auto& one) { return one.first.topic == topic; });
  state.restarted.forget_topics([&](const topic_name& one) { return one == topic; });
  std::erase_if(state.saved_owners,
                [&](const auto& one) { return one.queue.topic == topic && !one.is_locked; });
  forget_popped(self, topic);
  if (state.offsets.forget(topic))
    self->send(state.parts.metadata_store, forget_offsets{topic, state.parts.group});
}

void take_from_slow_owners(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  if (state.overdue_check && *state.overdue_check <= now) state.overdue_check.reset();
  const auto claims = state.owners.claimed().size();
  tell(self, state.owners.expire(now));
  if (state.owners.claimed().size() < claims) schedule_rebalance(self);
  watch_deadline(self);
}

caf::result<queue_claimed> take_claim(pointer self, const claim_queue& wanted) {
  const auto who = hear(self, wanted.client);
  const auto& members = self->state.membership;
  if (members.was_replaced(who.client, who.process) && !members.members().contains(who.client))
    return make_error(errc::already_member, "the process that replaced this client has left");
  if (members.model() == message_model::broadcasting)
    return queue_claimed{true, check_broadcast_position(self, wanted)};
  const queue_claimed result{claim(self, who, wanted.queue), check_position(self->state, wanted)};
  // The client commits seconds later. If it died before, its group would begin again at the end.
  if (result.is_granted && wanted.is_start && wanted.from.value > 0
      && self->state.offsets.find(wanted.queue).offset == no_offset)
    commit(self, who, {{wanted.queue, wanted.from}});
  return result;
}

void begin(pointer self, const broker_config& config, consumer_group_parts& parts) {
  auto& state = self->state;
  state.broker = {config.broker_name};
  state.heartbeat = heartbeat_of(config);
  state.lock_time = config.rebalance_lock_max_live_time;
  state.default_mode = {config.default_message_request_mode == request_mode_type::pop,
                        config.default_pop_share_queue_num};
  state.membership = group_membership{config};
  state.queues = cluster_queues{state.broker};
  state.owners =
    ownership_table{{config.queue_release_timeout, config.rebalance_lock_max_live_time},
                    parts.clock() * revisions_per_ms};
  if (planted(bug::forget_offsets)) parts.committed.clear();
  state.offsets = offset_table{parts.committed, parts.past};
  state.progress = progress_table{self->clock().now()};
  state.parts = std::move(parts);
  state.parts.committed.clear();
  self->state.pops.retention = config.store.file_reserved_time;
  self->state.pops.has_successor = !config.controller_addr.empty();
  await_former_owners(self, config);
}

void stop(pointer self, caf::error why) {
  save(self);
  save_pops(self, true);
  abandon_resets(self);
  refuse_pops(self, self->state.pops.lite.topic,
              make_error(errc::service_not_available,
                         "group " + self->state.parts.group.value + " has stopped on this broker"));
  self->state.parts.cold_reader = nullptr; // who looks at the group is answered at once
  end_round(self);
  self->state.parts = {}; // the host holds this actor
  self->state.grants.clear();
  self->state.processes.clear(); // and so may its members
  self->quit(std::move(why));
}

inbox::behavior_type consumer_group_actor(pointer self, const broker_config& config,
                                          consumer_group_parts parts) {
  make_safe(self);
  self->set_down_handler([=](caf::down_msg& down) { bury(self, down); });
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  begin(self, config, parts);
  const auto scan = config.scan_not_active_channel_interval;
  self->delayed_send(self, scan, expire_silent{});
  return {
    [=](const join_consumer_group& request) { return join(self, request); },
    [=](const leave_consumer_group& request) { return leave(self, request); },
    [=](const release_queues& notice) { release(self, notice); },
    [=](const commit_offsets& request) { return take_commit(self, request); },
    [=](const fetch_offsets& query) -> caf::result<committed_offsets> {
      return offsets_in(self, query.queues);
    },
    [=](const lock_queues& request) -> caf::result<locked_queues> {
      return lock(self, direct_member(self->state, hear(self, request.client)), request);
    },
    [=](const unlock_queues& notice) {
      unlock(self, direct_member(self->state, hear(self, notice.client)), notice);
    },
    [=](const topic_queues_changed& news) {
      if (!self->state.membership.subscriptions().contains(news.topic)) return;
      auto& queues = self->state.queues;
      const bool is_created =
        queues.knows(news.topic) && queues.of(news.topic).empty() && !news.queues.empty();
      queues.set(news.topic, news.queues);
      if (is_created && !is_retry_topic(news.topic))
        tell_choosing_members(
          self, members_changed{self->state.parts.group, self->state.notifies_members});
      schedule_rebalance(self);
    },
    [=](const forget_topic& letter) { forget(self, letter.topic); },
    [=](const merge_progress& theirs) { merge(self, theirs); },
    [=](const reset_offsets& request) { return reset(self, request); },
    [=](const describe_group& request) { return describe(self, request.fresh); },
    [=](const get_group_summary& request) { return summarize(self, request.fresh); },
    [=](pop_messages& wanted) { return pop(self, wanted); },
    [=](const settle_popped& request) { return settle_pops(self, request); },
    [=](expire_silent) {
      expire(self);
      keep_popped_queues(self);
      lite::tend(self);
      self->state.grants.clear(); // of queues that are no longer read
      self->delayed_send(self, scan, expire_silent{});
    },
    [=](rebalance) { share_out(self); },
    [=](take_overdue) { take_from_slow_owners(self); },
    [=](save_changes) { save(self); },
    [=](end_commit_round) { end_round(self); },
    [=](save_popped_soon) {
      self->state.pops.is_save_due = false;
      save_pops(self);
    },
    [=](const look_at_popped& reminder) { look_at_pops(self, reminder); },
    [=](const end_last_pops& reminder) { end_pops_of(self, reminder.client); },
    [=](const claim_queue& wanted) { return take_claim(self, wanted); },
    [=](member_forwarded) {
      if (const auto process = hear(self, {}).process) self->state.forwarded.insert(process);
    },
    [=](const choose_queues& wanted) { return choose(self, wanted); },
    [=](const sync_lite_topics& request) { return lite::take_sync(self, request); },
    [=](pop_lite& wanted) { return lite::take_pop(self, wanted); },
    [=](const get_unfinished& request) { return unfinished_in(self, request); },
    [=](const prepare_lane& request) { prepare_as_lane(self, request); },
    [=](read_policy_changed) { end_waiting_pops(self); },
    [=](const reclaim_popped& request) { return reclaim_pops(self, request); },
  };
}

} // namespace

consumer_group_handle spawn_consumer_group(caf::actor_system& system, const broker_config& config,
                                           consumer_group_parts parts) {
  return caf::actor_cast<consumer_group_handle>(
    system.spawn(consumer_group_actor, config, std::move(parts)));
}

} // namespace cafmq

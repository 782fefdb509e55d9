#include "actors/broker/consumer_group/consumer_group_actor.hpp"

#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_lane_actor.hpp"
#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_lite_actor.hpp"
#include "actors/broker/consumer_group/group_log_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/group_publication_actor.hpp"
#include "actors/broker/consumer_group/group_resets_actor.hpp"
#include "actors/broker/consumer_group/group_views_actor.hpp"
#include "actors/broker/consumer_group/pop_clock_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/broker/consumer_group/subscription_guard_actor.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/rules/client_cut_off.hpp"
#include "actors/rules/heartbeat.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "actors/support/sender_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/local_join.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

using namespace consumers;

/// Who sends, as the member that `client` names; a sign of life.
group_member hear(pointer self, const client_id& client) {
  auto& state = self->state;
  auto known = state.tickets.find(sender_address(self));
  group_member who{client, known == state.tickets.end() ? 0 : known->second};
  state.machine.hear(who, self->clock().now());
  return who;
}

/// It matters only for sessions, which are in this process.
progress_machine::connection connection_of(const caf::strong_actor_ptr& sender) {
  return sender ? sender->id() : 0;
}

void share_out(pointer self) {
  auto& state = self->state;
  state.is_rebalance_due = false;
  if (state.notifications.is_pending()) tell_members_changed(self);
  const auto now = self->clock().now();
  if (!state.rebalances.try_begin(now, state.machine.membership().members().size())) {
    if (const auto wait = state.rebalances.take_reminder(now))
      self->delayed_send(self, *wait, rebalance{});
    return;
  }
  const bool withholds_queues = state.machine.rebalance(state.queues, now);
  apply_effects(self);
  watch_deadline(self);
  if (!withholds_queues || std::exchange(state.waiters.has_rebalance, true)) return;
  await_grants(self, [=](const caf::error& why) {
    self->state.waiters.has_rebalance = false;
    if (!why) return schedule_rebalance(self);
    self->delayed_send(self, std::chrono::seconds{1}, rebalance{});
  });
}

/// The group's topics are others: asks the broker for their queues.
void watch_subscriptions(pointer self) {
  auto& state = self->state;
  watch_topics wanted;
  for (const auto& [topic, subscription] : state.machine.membership().subscriptions())
    wanted.topics.push_back(topic);
  state.queues.keep(wanted.topics);
  self->send(state.parts.host, std::move(wanted));
}

void release_process(pointer self, group_membership::process ticket) {
  auto& state = self->state;
  if (state.machine.has_members_in(ticket)) return;
  auto process = state.processes.find(ticket);
  if (process == state.processes.end()) return;
  auto address = process->second.address();
  state.processes.erase(process);
  state.tickets.erase(address);
  self->demonitor(address);
}

/// After members went.
void clear_up(pointer self, const std::vector<group_member>& gone) {
  apply_effects(self);
  if (gone.empty()) return;
  for (const auto& who : gone) {
    settle_commit(self, who);
    end_pops_of(self, who.client);
    release_process(self, who.process);
  }
  if (subscription_guard{self}.apply_changes() || self->state.machine.subscriptions().empty())
    watch_subscriptions(self);
  tell_members_changed(self);
}

caf::result<group_joined> join(pointer self, const local_join& request) {
  auto& state = self->state;
  auto address = sender_address(self);
  if (!address) return make_error(errc::invalid_parameter, "a join request needs a sender");
  auto who = hear(self, request.client);
  const auto is_known = who.process != 0;
  if (!is_known) who.process = state.next_ticket;
  const bool differed = state.machine.membership().wishes().differ();
  auto joined = state.machine.join(request, who.process, connection_of(self->current_sender()),
                                   self->clock().now());
  if (!joined) return joined.error();
  state.notifies_members = request.notifies_members;
  if (!is_known) {
    ++state.next_ticket;
    state.tickets[address] = who.process;
    state.processes[who.process] = caf::actor_cast<group_member_handle>(self->current_sender());
    self->monitor(address);
  }
  apply_effects(self); // first, since a release counts only once its queue is asked back
  if (const auto former = joined->replaced) {
    if (!joined->is_reconnection)
      log::warn("member-replaced", request.client, " has joined group ", state.parts.group,
                " again from another process, which replaces the first");
    self->send(state.processes.at(*former), member_replaced{state.parts.group, state.broker});
  }
  if (joined->is_new || joined->replaced) tell_members_changed(self);
  // A new session learns of its group from this, so it does not wait for the round.
  if ((joined->is_new || joined->replaced) && state.notifications.is_pending()
      && state.machine.is_choosing(who.client))
    tell_session(self, state.processes.at(who.process),
                 members_changed{state.parts.group, state.notifies_members});
  if (joined->is_new) log::info("member-joined", request.client, " joins group ", request.group);
  if (joined->changed_topics) watch_subscriptions(self);
  const auto response = [=] {
    return group_joined{self->state.machine.owners().assignment_of(who).revision,
                        self->state.heartbeat};
  };
  const subscription_guard guard{self};
  if (joined->has_resubscribed) guard.end_outdated_pops(request);
  const auto& sets = state.machine.membership().wishes();
  if (!guard.apply_changes() || !sets.differ()) return response();
  constexpr std::size_t shown_max = 1'000; // a client can subscribe to thousands of topics
  if (const auto own = sets.of(request.client); !differed)
    log::info("subscriptions-differ", request.client, " subscribes to ", own.substr(0, shown_max),
              own.size() > shown_max ? "..." : "", ", unlike other members of group ",
              request.group, "; a message waits for a member that selects it");
  auto promise = self->make_response_promise<group_joined>();
  guard.await_stored([=]() mutable { promise.deliver(response()); });
  return promise;
}

caf::result<group_left> leave(pointer self, const leave_consumer_group& request) {
  auto& state = self->state;
  const auto who = hear(self, request.client);
  if (!state.machine.leave(who, self->clock().now())) return group_left{};
  log::info("member-left", request.client, " leaves group ", request.group);
  state.pops.lite.subscriptions.remove(who.client);
  clear_up(self, {who});
  return group_left{};
}

void bury(pointer self, const caf::down_msg& down) {
  auto& state = self->state;
  auto known = state.tickets.find(down.source);
  if (known == state.tickets.end()) return;
  const auto process = known->second;
  state.processes.erase(process);
  state.tickets.erase(known);
  for (const auto& client : state.machine.membership().clients_of(process))
    log::info("member-died", client, " of group ", state.parts.group,
              " died; its queues are reassigned");
  subscription_guard{self}.await_return(state.machine.membership().clients_of(process));
  const auto how = cut_off_or_normal(down.reason) ? progress_machine::process_end::cut_off
                                                  : progress_machine::process_end::died;
  const auto gone = state.machine.end_process(process, how, self->clock().now());
  clear_up(self, gone);
  if (state.pops.queues.empty()) return;
  for (const auto& who : gone)
    self->delayed_send(self, std::chrono::milliseconds{10}, end_last_pops{who.client});
}

void expire(pointer self) {
  auto& state = self->state;
  const auto silent = state.machine.expire_members(self->clock().now());
  for (const auto& who : silent)
    log::warn("member-expired", who.client, " of group ", state.parts.group,
              " timed out; its queues are reassigned");
  clear_up(self, silent);
}

caf::result<offsets_committed> take_commit(pointer self, const commit_offsets& request) {
  auto& machine = self->state.machine;
  const auto who = hear(self, request.client);
  auto refused = machine.commit(who, request, connection_of(self->current_sender()));
  apply_effects(self);
  settle_commit(self, who);
  if (refused) return refused;
  const auto is_start = [&](const auto& one) { return machine.has_unconfirmed_start(one.queue); };
  if (who.process == 0 || std::ranges::none_of(request.positions, is_start))
    return offsets_committed{};
  return respond_when_granted(self, [] { return offsets_committed{}; });
}

void take_from_slow_owners(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  if (state.overdue_check && *state.overdue_check <= now) state.overdue_check.reset();
  state.machine.expire_owners(now);
  apply_effects(self);
  watch_deadline(self);
}

/// A broadcasting member reads a queue from its start if that was added after it had joined.
caf::result<queue_claimed> take_broadcast_start(pointer self, const group_member& who,
                                                const claim_queue& wanted) {
  const auto& parts = self->state.parts;
  const auto session = sender_address(self);
  auto promise = self->make_response_promise<queue_claimed>();
  const auto waiter =
    add_waiter(self, [=](const caf::error& why) mutable { promise.deliver(why); });
  auto respond = [=](const broadcast_start_checked& checked) mutable {
    if (self->state.waiters.for_log.erase(waiter) == 0) return;
    const auto claimed = checked.skips_added_queue
                           ? caf::expected<queue_claimed>{queue_claimed{true, {0}}}
                           : self->state.machine.claim(who, wanted, self->clock().now());
    claimed ? promise.deliver(*claimed) : promise.deliver(claimed.error());
    apply_effects(self);
  };
  if (wanted.from.value <= 0) respond({}); // nothing is skipped, so it need not wait for the store
  make_request(self, parts.metadata_store, caf::infinite,
               check_broadcast_start{parts.group, who.client, {wanted.queue, wanted.from}, session})
    .then(respond, [=](const caf::error&) mutable { respond({}); });
  return promise;
}

caf::result<queue_claimed> take_claim(pointer self, const claim_queue& wanted) {
  auto& machine = self->state.machine;
  const auto who = hear(self, wanted.client);
  if (!machine.subscriptions().contains(wanted.queue.topic)
      && !std::exchange(self->state.has_unlisted_topic, true))
    self->send(self->state.parts.host, unlisted_topic_claimed{self->state.parts.group});
  // A start looks carried if the client has asked for it on another connection, like the VIP one.
  if ((is_start_position(wanted.origin) || is_carried_position(wanted.origin))
      && machine.membership().model() == message_model::broadcasting)
    return take_broadcast_start(self, who, wanted);
  const auto claimed = machine.claim(who, wanted, self->clock().now());
  apply_effects(self);
  watch_deadline(self);
  if (!claimed) return claimed.error();
  if (!claimed->is_granted || !machine.has_unconfirmed_start(wanted.queue)) return *claimed;
  return respond_when_granted(self, [=, resume_at = claimed->resume_at] {
    return queue_claimed{self->state.machine.owners().owner_of(wanted.queue) == who, resume_at};
  });
}

caf::result<locked_queues> take_lock(pointer self, const lock_queues& request) {
  const auto who = hear(self, request.client);
  if (auto refused = check_may_grant(self->state); refused && !request.queues.empty())
    return refused;
  const bool waits = self->state.machine.lock(who, request.queues, self->clock().now());
  apply_effects(self);
  watch_deadline(self);
  const auto held = [=] { return self->state.machine.report_locks(who, request.queues); };
  if (!waits) return held();
  auto promise = self->make_response_promise<locked_queues>();
  auto respond = [=](const caf::error& why) mutable {
    // A new lock that has to wait must not cost the client those that it renews.
    why&& code_of(why) != errc::system_busy ? promise.deliver(why) : promise.deliver(held());
  };
  await_grants(self, std::move(respond), request.wait_max);
  return promise;
}

void take_queues(pointer self, const topic_queues_changed& changed) {
  if (!self->state.machine.subscriptions().contains(changed.topic)) return;
  auto& queues = self->state.queues;
  const bool is_created =
    queues.knows(changed.topic) && queues.of(changed.topic).empty() && !changed.queues.empty();
  queues.set(changed.topic, changed.queues);
  if (is_created && !is_retry_topic(changed.topic)) tell_members_changed(self);
  schedule_rebalance(self);
}

queue_facts queue_facts_of(const consumer_group_parts& parts) {
  const auto first_local = [bounds = parts.bounds,
                            search = parts.first_local](const local_queue& queue) {
    const auto min = bounds(queue).min;
    return min.value <= 0 && search ? search(queue) : min;
  };
  queue_facts facts{parts.bounds, first_local, parts.first_read,
                    parts.clock,  parts.past,  parts.cuts};
  if (!facts.first_read) facts.first_read = [](const local_queue&) { return queue_offset{0}; };
  if (parts.at_start) facts.at_start = parts.at_start;
  return facts;
}

void begin(pointer self, const consumer_group_settings& config, consumer_group_parts& parts) {
  auto& state = self->state;
  state.broker = config.broker;
  state.heartbeat = heartbeat_of(config);
  state.locks_strictly = config.lock_in_strict_mode;
  state.default_mode = {config.default_message_request_mode == request_mode_type::pop,
                        config.default_pop_share_queue_num};
  state.queues = cluster_queues{state.broker};
  if (planted(bug::forget_offsets)) parts.committed.clear();
  state.machine = progress_machine(config, parts.group, queue_facts_of(parts), parts.committed,
                                   std::exchange(parts.former_owners, {}),
                                   std::exchange(parts.resets, {}), self->clock().now());
  state.progress = progress_table{self->clock().now()};
  state.parts = std::move(parts);
  state.parts.committed.clear();
  state.pops.skipped = state.parts.skipped.total();
  shift_invisible_times(state.parts.popped, -state.pops.skipped);
  for (const auto& saved : state.parts.popped)
    publish_finished(state.pops, state.parts, state.machine.offsets(), saved.queue);
  self->state.pops.retention = config.retention;
  self->state.pops.has_successor = config.has_controllers;
  apply_effects(self);
}

void stop(pointer self, caf::error why) {
  save(self);
  save_pops(self, true);
  refuse_pops(self, self->state.pops.lite.topic,
              make_error(errc::service_not_available,
                         "group " + self->state.parts.group.value + " has stopped on this broker"));
  abandon_waiters(self);
  end_round(self);
  self->state.parts = {}; // the host holds this actor
  self->state.grants.clear();
  self->state.pops.finished.clear();
  self->state.processes.clear(); // and so may its members
  self->quit(std::move(why));
}

auto group_behavior(pointer self, caf::actor_clock::duration_type scan) {
  return partial_behavior(
    [=](const local_join& request) { return join(self, request); },
    [=](const leave_consumer_group& request) { return leave(self, request); },
    [=](const release_queues& notice) {
      self->state.machine.release(hear(self, notice.client), notice.queues);
      apply_effects(self);
    },
    [=](const commit_offsets& request) { return take_commit(self, request); },
    [=](const fetch_offsets& query) -> caf::result<committed_offsets> {
      return offsets_in(self, query.queues);
    },
    [=](const lock_queues& request) { return take_lock(self, request); },
    [=](const unlock_queues& notice) {
      self->state.machine.unlock(hear(self, notice.client), notice.queues);
      apply_effects(self);
    },
    [=](const topic_queues_changed& changed) { take_queues(self, changed); },
    [=](const forget_topic& letter) { forget(self, letter.topic); },
    [=](const merge_progress& theirs) { merge(self, theirs); },
    [=](const reset_offsets& request) { return reset(self, request); },
    [=](const describe_group& request) { return describe(self, request.fresh); },
    [=](const publish_group& request) { return publish(self, request.fresh); },
    [=](const remove_group_topic& request) { return remove_topic(self, request.topic); },
    [=](const get_group_summary& request) { return summarize(self, request.fresh); },
    [=](local_pop& wanted) { return pop(self, wanted); },
    [=](const local_settlement& request) { return settle_pops(self, request); },
    [=](expire_silent) {
      expire(self);
      keep_popped_queues(self);
      lite::tend(self);
      self->state.grants.clear(); // of queues that are no longer read
      self->delayed_send(self, scan, expire_silent{});
    },
    [=](rebalance) { share_out(self); }, [=](take_overdue) { take_from_slow_owners(self); },
    [=](save_changes) { save(self); }, [=](end_commit_round) { end_round(self); },
    [=](save_popped_soon) {
      self->state.pops.is_save_due = false;
      save_pops(self);
    },
    [=](const look_at_popped& reminder) { look_at_pops(self, reminder); },
    [=](const end_last_pops& reminder) { end_pops_of(self, reminder.client); },
    [=](const claim_queue& wanted) { return take_claim(self, wanted); },
    [=](const member_forwarded& notice) {
      if (notice.ends_pops) end_pops_of(self, notice.client);
      if (const auto process = hear(self, {}).process) self->state.machine.note_forwarded(process);
    },
    [=](const choose_queues& wanted) { return choose(self, wanted); },
    [=](const local_lite_sync& request) { return lite::take_sync(self, request); },
    [=](local_lite_pop& wanted) { return lite::take_pop(self, wanted); },
    [=](const get_unfinished& request) { return unfinished_in(self, request); },
    [=](const prepare_lane& request) { prepare_as_lane(self, request); },
    [=](read_policy_changed) { end_waiting_pops(self); },
    [=](const reclaim_popped& request) { return reclaim_pops(self, request); },
    [=](const confirm_again& attempt) { retry_grants(self, attempt); },
    [=](const end_grant_wait& reminder) { end_wait(self, reminder); });
}

inbox::behavior_type consumer_group_actor(pointer self, const consumer_group_settings& config,
                                          consumer_group_parts parts) {
  make_safe(self);
  self->set_down_handler([=](caf::down_msg& down) { bury(self, down); });
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  begin(self, config, parts);
  const auto scan = config.scan_not_active_channel_interval;
  self->delayed_send(self, scan, expire_silent{});
  const subscription_guard guard{self};
  const member_lister lister{self->state};
  const progress_reporter reporter{self};
  const pop_clock clock{self};
  return join_behaviors<inbox>(group_behavior(self, scan), guard.behavior(), lister.behavior(),
                               reporter.behavior(), clock.behavior());
}

} // namespace

consumer_group_handle spawn_consumer_group(caf::actor_system& system,
                                           const consumer_group_settings& config,
                                           consumer_group_parts parts) {
  return system.spawn(consumer_group_actor, config, std::move(parts));
}

} // namespace cafmq

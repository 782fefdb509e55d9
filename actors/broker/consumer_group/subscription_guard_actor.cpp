#include "actors/broker/consumer_group/subscription_guard_actor.hpp"

#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_log_actor.hpp"
#include "actors/broker/consumer_group/pop_selection_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::consumers {

namespace {

/// A remoting client may join again only with its next heartbeat, after up to 30 s.
constexpr std::chrono::seconds remoting_return_time{40};
/// The gRPC SDKs send a heartbeat every 10 s, and native clients join as soon as they connect.
constexpr std::chrono::seconds usual_return_time{15};
/// After a failover, a client first has to learn of the new master. Locks wait as long.
constexpr std::chrono::seconds takeover_return_time{60};
/// Java's client waits 3 s for the response to a heartbeat.
constexpr std::chrono::milliseconds selections_wait_max{1'500};

store_selections to_store(const group_name& group, const subscription_sets& sets) {
  store_selections result{group, sets.selections()};
  if (const auto* common = sets.common(); common != nullptr && !sets.differ())
    result.common = *common;
  return result;
}

} // namespace

subscription_guard::requests::behavior_type subscription_guard::behavior() const {
  return checked_behavior<requests>(
    [self = self_](const select_for_pull& pull) {
      const auto& sets = self->state.machine.membership().wishes();
      return pull_selection{sets.selection_for(pull.client, pull.topic, pull.filter)};
    },
    [*this](const pull_stopped& stop) { move_stopped_queue(stop); },
    [*this](const inherit_subscriptions& former) {
      self_->state.machine.subscribers().inherit(former.subscriptions, former.differed,
                                                 self_->clock().now() + takeover_return_time);
      self_->delayed_send(self_, takeover_return_time, expire_subscriptions{});
      apply_changes();
    },
    [*this](expire_subscriptions) {
      self_->state.machine.subscribers().expire(self_->clock().now());
      apply_changes();
    });
}

bool subscription_guard::apply_changes() const {
  auto& state = self_->state;
  auto& sets = state.machine.subscribers();
  if (!sets.take_change()) return false;
  make_request(self_, state.parts.host, caf::infinite, to_store(state.parts.group, sets))
    .then([](const metadata_saved&) {}, [](const caf::error&) {});
  if (!sets.differ()) state.queues.forget_stops();
  state.progress.outdate();
  end_waiting_pops(self_);
  schedule_rebalance(self_);
  tell_members_changed(self_);
  return true;
}

void subscription_guard::end_outdated_pops(const join_consumer_group& member) const {
  auto& pops = self_->state.pops;
  for (const auto& one : member.subscriptions) {
    const auto known = pops.filters.find(one.topic);
    if (known == pops.filters.end()) continue;
    const topic_selection wanted{one};
    if (known->second == wanted.filter()) continue;
    end_pops_of(self_, member.client, one.topic);
    if (!pops.waiting.contains(one.topic)) set_filter(pops, one.topic, wanted.filter(), nullptr);
  }
}

/// The broker responds when it has passed them to the metadata store.
void subscription_guard::await_stored(const std::function<void()>& done) const {
  const auto& state = self_->state;
  const auto finish = [done](const caf::error&) { done(); };
  make_request(self_, state.parts.host, caf::infinite,
               to_store(state.parts.group, state.machine.membership().wishes()))
    .then([self = self_,
           finish](const metadata_saved&) { await_grants(self, finish, selections_wait_max); },
          finish);
}

void subscription_guard::await_return(const std::vector<client_id>& clients) const {
  auto& machine = self_->state.machine;
  for (const auto& client : clients) {
    const auto time = machine.is_choosing(client) ? remoting_return_time : usual_return_time;
    machine.subscribers().await(client, self_->clock().now() + time);
    self_->delayed_send(self_, time, expire_subscriptions{});
  }
}

/// The owner finishes its messages first, so that each turn consumes at least one. A member that
/// chooses its queues cannot be given another one.
void subscription_guard::move_stopped_queue(const pull_stopped& stop) const {
  auto& state = self_->state;
  const auto owner = state.machine.owners().owner_of(stop.position.queue);
  const auto process = state.processes.find(owner.process);
  if (owner.client != stop.client || state.machine.is_choosing(owner.client)
      || process == state.processes.end() || !state.machine.membership().wishes().differ())
    return;
  // A first owner has nothing to commit if the queue stops where it has begun.
  const auto committed = state.machine.offsets().find(stop.position.queue).offset;
  if (committed < stop.position.offset
      && !(committed == no_offset && stop.position.offset.value == 0))
    return self_->send(process->second, commit_wanted{state.parts.group, state.broker});
  if (state.queues.note_stop(stop.position.queue, stop.properties)) schedule_rebalance(self_);
}

} // namespace cafmq::consumers

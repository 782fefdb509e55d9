#include <algorithm>
#include <caf/actor_cast.hpp>

#include "actors/broker/replication/controlled_keeper_state_actor.hpp"

// A master keeps the controllers' in-sync set up to date.

namespace cafmq::controlled_keeper {

namespace {

/// How long due timers, committed transactions and new consumers wait for stopped slaves, which are
/// then dropped from the in-sync set and can no longer be elected.
constexpr std::chrono::seconds delivery_patience{10};
/// The same for new consumers and slaves that run but do not copy. If one of those could lead, it
/// would be the master by then.
constexpr std::chrono::seconds grant_patience{30};

sync_members::policy policy_of(pointer self) {
  const auto& state = self->state;
  sync_members::policy result;
  if (rule_of(state.config) != copy_rule::all_copies) return result;
  if (!state.config.all_ack_in_sync_state_set)
    result.quorum = std::max(state.config.replicas_min(state.replicas.size()), 2);
  const auto slaves = std::ranges::count_if(
    state.replicas, [&](const auto& one) { return one.id != state.config.broker_id; });
  const auto has_lasted = [now = self->clock().now()](const auto& since, auto limit) {
    return since && now - *since >= limit;
  };
  if (slaves > 1 && !has_lasted(state.withholding_since, grant_patience))
    result.members_min = static_cast<std::size_t>(state.config.replicas_min(state.replicas.size()));
  result.drops_stopped = has_lasted(state.hiding_since, delivery_patience)
                         || has_lasted(state.withholding_since, delivery_patience);
  return result;
}

void propose(pointer self, const change_in_sync& next, const std::function<void()>& settle) {
  const auto then = [=](const caf::expected<reign>& agreed) {
    settle();
    // A later revision than the proposed one may have another quorum.
    if (agreed) take_reign(self, *agreed, agreed->revision == next.revision + 1 ? next.quorum : -1);
    if (agreed) settle_members(self);
  };
  ask_controller(self, next, then);
}

} // namespace

void require_members(pointer self) {
  const auto& state = self->state;
  self->send(state.parts.source,
             require_copies{state.now.epoch, rule_of(state.config), state.members.available(), true,
                            state.members.required(), state.epoch_start, state.replicas.size()});
}

/// D30: a new set is waited for, and has every acknowledged record, before the controllers hear of
/// it.
void settle_members(pointer self) {
  auto& state = self->state;
  if (state.role->current() != broker_duty::leading) return;
  const auto available = state.members.available();
  const auto next = state.members.next_change(self->clock().now(), policy_of(self));
  if (next || available != state.members.available()) require_members(self);
  if (!next) {
    if (available != state.members.available()) report_now(self);
    return;
  }
  const auto is_current = [=] { return self->state.now.epoch == next->epoch; };
  const auto settle = [=] {
    if (!is_current()) return;
    self->state.members.settle();
    require_members(self);
  };
  if (rule_of(state.config) == copy_rule::none) {
    if (state.members.propose()) propose(self, *next, settle);
    return;
  }
  make_request(self, state.parts.source, state.lease / 2,
               await_replica_set{{next->in_sync, next->quorum}})
    .then(
      [=](const copy_complete&) {
        is_current() && self->state.members.propose() ? propose(self, *next, settle) : settle();
      },
      [=](const caf::error&) { settle(); });
}

} // namespace cafmq::controlled_keeper

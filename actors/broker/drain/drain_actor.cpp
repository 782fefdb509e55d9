#include "actors/broker/drain/drain_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/repeat_records.hpp"

namespace cafmq {

namespace draining {

void end_round(pointer self, std::string problem) {
  constexpr std::chrono::milliseconds between_rounds{500};
  auto& status = self->state.status;
  if (!problem.empty() && problem != status.problem)
    log::warn("drain-waits", "the drain into ", status.target, " is blocked: ", problem);
  if (!problem.empty()) status.is_settled = false;
  // Producers need this broker again while its target cannot take over.
  if (!problem.empty() && status.phase == drain_phase::withdrawing)
    status.phase = drain_phase::preparing;
  status.problem = std::move(problem);
  self->send(self->state.host, drain_progressed{status});
  self->delayed_send(self, between_rounds, next_round{});
}

void move_to_target(pointer self, adopt_messages moved,
                    const std::function<void(const caf::error&)>& then,
                    std::optional<std::chrono::seconds> limit) {
  moved.batch.repeated = true;
  const auto count = moved.batch.topic.value == repeats_topic ? 0 : moved.batch.count; // messages
  const unreplicated_move stored{self->state.target, self->state.target_epoch,
                                 limit ? self->clock().now() + *limit
                                       : caf::actor_clock::time_point::max(),
                                 [=](const caf::error& why) {
                                   if (!why) self->state.status.moved += count;
                                   then(why);
                                 }};
  make_request(self, operations_of_target(self->state),
               limit ? caf::duration{*limit} : caf::duration{caf::infinite}, std::move(moved))
    .then(
      [=](const send_receipt& receipt) {
        if (receipt.status == send_status::flush_disk_timeout)
          return then(
            make_error(errc::outcome_unknown, "the target has not synced its disk in time"));
        if (const auto refused = refusal_in(receipt)) return then(refused);
        await_replication(self, stored);
      },
      then);
}

namespace {

void close_after_grace(pointer self) {
  auto& state = self->state;
  const auto left =
    std::chrono::ceil<std::chrono::milliseconds>(state.grace_end - self->clock().now());
  state.status.grace_left_ms = std::max<std::int64_t>(left.count(), 0);
  if (left.count() > 0) return end_round(self);
  const change_settings read_only{{"broker.brokerPermission=" + std::to_string(permission::read)}};
  ask(self, state.host, read_only, [=](const settings_changed&) {
    self->state.status.phase = drain_phase::closed;
    end_round(self);
  });
}

void withdraw(pointer self) {
  auto& state = self->state;
  const bool has_senders = (state.config.broker_permission & permission::write) != 0;
  const auto grace = has_senders ? state.config.drain_grace_period : std::chrono::milliseconds{0};
  state.grace_end = self->clock().now() + grace;
  state.status.phase = drain_phase::withdrawing;
  state.status.grace_left_ms = grace.count();
  log::info("drain-begun", "the broker has left the write routes, and is drained into ",
            state.status.target);
  has_senders ? end_round(self) : close_after_grace(self);
}

void begin_round(pointer self) {
  if (self->state.keeps_timers && self->state.former_targets.empty()) return;
  if (self->state.scope == drain_scope::rest_of_move)
    return find_target(self, [=] { end_round(self); });
  const auto phase = self->state.status.phase;
  find_target(self, [=] {
    prepare_target(self, [=] {
      if (phase == drain_phase::preparing)
        return copy_keys(self, key_copy_kind::interim, [=] { withdraw(self); });
      if (phase == drain_phase::withdrawing)
        return copy_keys(self, key_copy_kind::interim, [=] { close_after_grace(self); });
      work_off_backlog(self, [=] {
        const auto refusal = std::exchange(self->state.refusal, {});
        end_round(self, refusal.empty() ? self->state.unknown_readers : refusal);
      });
    });
  });
}

inbox::behavior_type drain_actor(pointer self, const broker_config& config,
                                 local_broker_handle host, connector_handle connector,
                                 drain_scope scope, drain_sources sources) {
  make_safe(self);
  auto& state = self->state;
  state.config = config;
  state.scope = scope;
  state.keys = {sources.store, sources.keys, config};
  state.sources = std::move(sources);
  state.host = std::move(host);
  state.connector = std::move(connector);
  state.status = {.phase = drain_phase::preparing, .target = {config.drain_to}};
  self->set_down_handler([=](const caf::down_msg& down) {
    self->state.links.forget(down.source);
    if (down.source == self->state.moving_to) abandon_moves(self->state);
  });
  self->set_exit_handler([=](const caf::exit_msg& exit) {
    abandon_moves(self->state); // else no timer of this broker would ever be delivered
    self->quit(exit.reason);
  });
  self->send(self, next_round{});
  if (scope == drain_scope::rest_of_move) watch_rest_of_move(self);
  return {
    [=](check_move) { watch_rest_of_move(self); },
    [=](deliver_due& timers) { return pass_on(self, timers); },
    [](const posted_task& task) { task.run(); },
    [=](next_round) { begin_round(self); },
    [=](check_replication) { ask_for_replication(self); },
  };
}

} // namespace

} // namespace draining

drain_handle spawn_drain(caf::actor_system& system, const broker_config& config,
                         local_broker_handle host, connector_handle connector, drain_scope scope,
                         drain_sources sources) {
  return system.spawn(draining::drain_actor, config, std::move(host), std::move(connector), scope,
                      std::move(sources));
}

} // namespace cafmq

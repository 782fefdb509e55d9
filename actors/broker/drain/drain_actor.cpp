#include "actors/broker/drain/drain_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"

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
  moved.batch.repeated = self->state.target_knows_moves;
  const auto count = moved.batch.count;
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

void abandon_moves(drain_state& state) {
  state.moving_to = nullptr;
  for (auto& [number, one] : std::exchange(state.moves, {}))
    one.deliver(make_error(errc::service_not_available, "the drain has lost its target"));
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

/// Who delivers timers repeats the request after any error but a final one, which would drop them.
caf::result<send_receipt> pass_on(pointer self, adopt_messages& timers) {
  const auto later = [](const std::string& why) {
    return make_error(errc::service_not_available, why);
  };
  if (!self->state.target) return later("the drain target is not available");
  auto promise = self->make_response_promise<send_receipt>();
  auto& state = self->state;
  if (std::exchange(state.moving_to, state.target.address()) != state.target.address())
    self->monitor(state.target);
  const auto open = ++state.last_move;
  state.moves.emplace(open, promise);
  // No timeout: a slow target still stores them, and may no longer know that when they come again.
  move_to_target(
    self, std::move(timers),
    [=](const caf::error& why) mutable {
      if (self->state.moves.erase(open) == 0) return;
      if (!why) {
        promise.deliver(send_receipt{});
        return;
      }
      self->state.refusal = sentence(why);
      promise.deliver(later(sentence(why)));
    },
    std::nullopt);
  return promise;
}

inbox::behavior_type drain_actor(pointer self, const broker_config& config, drain_host_handle host,
                                 connector_handle connector) {
  make_safe(self);
  auto& state = self->state;
  state.config = config;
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
  return {
    [=](adopt_messages& timers) { return pass_on(self, timers); },
    [=](next_round) { begin_round(self); },
    [=](check_replication) { ask_for_replication(self); },
  };
}

} // namespace

} // namespace draining

drain_handle spawn_drain(caf::actor_system& system, const broker_config& config,
                         drain_host_handle host, connector_handle connector) {
  return caf::actor_cast<drain_handle>(
    system.spawn(draining::drain_actor, config, std::move(host), std::move(connector)));
}

} // namespace cafmq

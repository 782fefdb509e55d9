#include "actors/broker/dispatch/broker_timer_moves_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_delays_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/protocol/timer_messages.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

/// It stays after the move, with an empty value.
constexpr const char* timer_target_key = "drain.timerTarget";

std::string wanted_timer_target(const state& broker) {
  const auto& drain_to = broker.config.drain_to;
  return timer_target(broker) == drain_to || is_closed_by_drain(broker) ? drain_to : std::string{};
}

/// `why`: the deliverers have not finished.
void log_timer_target(pointer self, const caf::error& why) {
  auto& broker = self->state;
  const auto restart = [self, generation = broker.delays->generation] {
    if (generation != self->state.delays->generation) return;
    end_delays(self);
    tend_delays(self);
  };
  if (why || duty_of(broker) != broker_duty::leading) return end_delays(self);
  auto wanted = wanted_timer_target(broker);
  broker.shared_settings.insert_or_assign(timer_target_key, std::move(wanted));
  make_request(self, broker.parts.metadata_store, caf::infinite,
               save_shared_settings{{broker.shared_settings}})
    .then([=](const metadata_saved&) { restart(); }, [=](const caf::error&) { restart(); });
}

void confirm_timer_target(pointer self) {
  auto& delays = *self->state.delays;
  if (std::exchange(delays.is_confirming_move, true)) return;
  confirm_definitions(self, [self, generation = delays.generation](const caf::error& why) {
    auto& now = *self->state.delays;
    if (generation != now.generation) return;
    now.is_confirming_move = false;
    now.is_move_confirmed = !why;
  });
}

} // namespace

std::string timer_target(const state& broker) {
  const auto found = broker.shared_settings.find(timer_target_key);
  return found == broker.shared_settings.end() ? std::string{} : found->second;
}

delivery_mode delivery_mode_of(const state& broker) {
  if (!timer_target(broker).empty()) return delivery_mode::moving;
  // A store from before release 1.4 has no record of a move.
  return broker.shared_settings.contains(timer_target_key) || !broker.config.drain_to.empty()
           ? delivery_mode::after_move
           : delivery_mode::local;
}

void keep_timer_target(const state& broker, shared_settings& next) {
  if (broker.shared_settings.contains(timer_target_key))
    next.values.insert_or_assign(timer_target_key, timer_target(broker));
}

void update_delivery_mode(pointer self) {
  const auto& broker = self->state;
  auto& delays = *broker.delays;
  const bool all_run =
    !delays.deliverers.empty()
    && std::ranges::none_of(delays.deliverers, [](const auto& one) { return !one; });
  if (!all_run || duty_of(broker) != broker_duty::leading
      || wanted_timer_target(broker) == timer_target(broker)
      || std::exchange(delays.is_changing_mode, true))
    return;
  const auto finish = [self, generation = delays.generation](const caf::error& why) {
    if (generation == self->state.delays->generation) log_timer_target(self, why);
  };
  const countdown open{delays.deliverers.size(), finish};
  for (const auto& one : delays.deliverers)
    self->request(one, caf::infinite, finish_deliveries{})
      .then([=](deliveries_finished) { open.finish(); }, open);
}

drain_handle timer_mover(pointer self, const drain_handle& drain) {
  const auto& broker = self->state;
  auto& delays = *broker.delays;
  const auto target = timer_target(broker);
  if (target.empty() || delays.deliverers.empty() || !broker.parts.make_drain) return {};
  if (!delays.is_move_confirmed) {
    confirm_timer_target(self);
    return {};
  }
  if (delays.mover) return delays.mover;
  if (target == broker.config.drain_to) return drain;
  auto config = broker.config;
  config.drain_to = target;
  delays.mover = broker.parts.make_drain(self->system(), config, self, broker.parts.connector,
                                         drain_scope::rest_of_move);
  self->monitor(delays.mover);
  return delays.mover;
}

} // namespace cafmq::front_door

#include "actors/broker/consumer_group/group_resets_actor.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "actors/broker/consumer_group/group_log_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/group_publication_actor.hpp"
#include "actors/broker/consumer_group/group_views_actor.hpp"
#include "actors/rules/lite_rules.hpp"

namespace cafmq::consumers {

namespace {

log_waiter responder_for(caf::typed_response_promise<offsets_committed> promise) {
  return [promise = std::move(promise)](const caf::error& why) mutable {
    why ? promise.deliver(why) : promise.deliver(offsets_committed{});
  };
}

std::vector<local_queue> conditioned_queues(const reset_offsets& request) {
  std::vector<local_queue> queues;
  queues.reserve(request.conditions.size());
  for (const auto& one : request.conditions)
    queues.push_back(one.queue);
  return queues;
}

/// `now`: in the order of the conditions.
caf::error check_conditions(const reset_offsets& request, const std::vector<queue_position>& now) {
  for (std::size_t i = 0; i < now.size(); ++i) {
    const auto& [queue, min, max] = request.conditions[i];
    if (const auto at = now[i].offset; at < min || (max && at > *max))
      return make_error(errc::invalid_parameter,
                        "group " + request.group.value
                          + " was not reset, because it has moved on to offset "
                          + std::to_string(at.value) + " in queue " + std::to_string(queue.id.value)
                          + " of topic " + queue.topic.value);
  }
  return {};
}

} // namespace

caf::result<offsets_committed> reset(pointer self, const reset_offsets& request) {
  auto& state = self->state;
  if (auto refused = state.machine.check_reset()) return refused;
  if (!request.conditions.empty())
    if (auto refused =
          check_conditions(request, offsets_in(self, conditioned_queues(request)).positions))
      return refused;
  std::set<local_queue> forward_only;
  for (const auto& one : request.conditions)
    if (one.max) forward_only.insert(one.queue);
  progress_machine::finished_by_queue popped;
  for (const auto& position : request.positions) {
    const auto is_here = [&](const auto& one) {
      return stored_queue_of(one.queue) == position.queue;
    };
    if (!state.pops.queues.contains(position.queue)
        && std::ranges::none_of(state.parts.popped, is_here))
      continue;
    popped[position.queue] =
      finished_pops_in(state.pops, state.parts, state.machine.offsets().position_of(position.queue),
                       self->clock().now());
    end_popping(self, position.queue);
  }
  auto promise = self->make_response_promise<offsets_committed>();
  const auto ticket = state.machine.reset(request.positions, forward_only, std::move(popped));
  if (ticket) state.waiters.for_reset.emplace(*ticket, responder_for(promise));
  apply_effects(self);
  if (!ticket) promise.deliver(offsets_committed{});
  return promise;
}

void confirm_reset(pointer self, reset_table::ticket ticket) {
  if (auto waiter = self->state.waiters.for_reset.extract(ticket))
    await_stored(self, std::move(waiter.mapped()));
}

void forget(pointer self, const topic_name& topic) {
  auto& state = self->state;
  forget_popped(self, topic);
  if (state.machine.forget(topic, self->clock().now()))
    self->send(state.parts.metadata_store, forget_offsets{topic, state.parts.group});
  apply_effects(self);
  watch_deadline(self);
  state.progress.forget(topic);
}

caf::result<offsets_committed> remove_topic(pointer self, const topic_name& topic) {
  if (self->state.machine.subscriptions().contains(topic))
    return make_error(errc::no_permission, "consumers of group " + self->state.parts.group.value
                                             + " subscribe to topic " + topic.value
                                             + "; stop them, or change their subscriptions first");
  forget(self, topic);
  auto promise = self->make_response_promise<offsets_committed>();
  await_stored(self, responder_for(promise));
  return promise;
}

} // namespace cafmq::consumers

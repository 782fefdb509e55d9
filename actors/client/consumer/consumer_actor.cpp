#include "actors/client/consumer/consumer_actor.hpp"

#include "actors/client/consumer/consumer_state_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/config_check.hpp"

namespace cafmq {

namespace {

using namespace consuming;

inbox::behavior_type consumer_actor(consumer_pointer self,
                                    const std::shared_ptr<consumer_state>& given) {
  make_safe(self);
  self->state = std::move(*given);
  self->state.self = self;
  self->set_down_handler(
    [self](caf::down_msg& down) { self->state.lost(down.source, down.reason); });
  self->set_exit_handler(
    [self](caf::exit_msg& message) { self->state.stop(std::move(message.reason)); });
  self->state.start();
  return {
    [=](const topic_view& view) { self->state.show(view); },
    [=](const queue_assignment& assignment) { self->state.assigned(assignment); },
    [=](const member_replaced& news) {
      self->state.machine->replaced(news.broker, self->state.now());
      self->state.pump();
    },
    [=](const commit_wanted& wish) {
      self->state.machine->commit_wanted(wish.broker);
      self->state.pump();
    },
    [=](const consumed_parts& result) {
      self->state.machine->consumed(result, self->state.now());
      self->state.pump();
    },
    [=](const suspend_consuming& wish) {
      self->state.machine->suspend(wish.suspended, self->state.now());
      self->state.pump();
    },
    [=](const close_consumer&) { return self->state.program.close(); },
    [=](const commit_consumed&) { return self->state.program.commit_now(); },
    [=](const commit_position& wish) { return self->state.program.commit(wish); },
    [=](const assign_queues& wish) { return self->state.program.assign(wish.queues); },
    [=](const seek_queue& wish) { return self->state.program.seek(wish); },
    [=](const get_topic_queues& question) { return self->state.program.queues_of(question.topic); },
    [=](const get_committed& question) { return self->state.program.committed(question.queue); },
    [=](const get_offset_for_time& question) {
      return self->state.program.offset_for_time(question);
    },
    [=](const get_consumer_status&) { return self->state.status(); },
    [=](const consumer_tick&) { self->state.tick(); },
  };
}

std::optional<std::string> wrong_part(const consumer_parts& parts) {
  if (!parts.client || !parts.clock || (!parts.listener && !parts.listen))
    return "it needs a client, a clock and a listener";
  if (parts.listener_threads < 1) return "listener_threads must be at least 1";
  return wrong_setting(parts.config);
}

} // namespace

caf::expected<consumer_handle> spawn_consumer(caf::actor_system& system, consumer_parts parts) {
  if (const auto wrong = wrong_part(parts))
    return make_error(errc::invalid_parameter, "consumer: " + *wrong);
  auto machine = consumer_machine::make({.config = parts.config,
                                         .client = parts.id,
                                         .subscriptions = parts.subscriptions,
                                         .heartbeat_interval = parts.heartbeat_interval,
                                         .request_limit = parts.request_limit,
                                         .started_at = parts.clock()});
  if (!machine) return std::move(machine.error());
  auto state = std::make_shared<consumer_state>();
  state->parts = std::move(parts);
  state->machine = std::move(*machine);
  return consumer_handle{system.spawn(consumer_actor, std::move(state))};
}

} // namespace cafmq

#include "actors/broker/dispatch/broker_drain_actor.hpp"

#include <memory>
#include <set>

#include "actors/broker/dispatch/broker_delays_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_timer_moves_actor.hpp"
#include "actors/broker/dispatch/broker_transactions_actor.hpp"
#include "actors/rules/drain_rules.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/compaction.hpp"
#include "messages/names.hpp"

namespace cafmq::front_door {

struct drain_context {
  drain_handle actor; ///< null: this broker is not being drained
  drain_status status;
  std::set<topic_name> unread_topics; ///< of `status`
  bool began_here = false;            ///< this master has led since before the drain
};

std::shared_ptr<drain_context> make_drain_context() { return std::make_shared<drain_context>(); }

void tend_drain(pointer self) {
  auto& broker = self->state;
  auto& own_drain = *broker.drain;
  const auto& target = broker.config.drain_to;
  const bool is_wanted = !target.empty() && duty_of(broker) == broker_duty::leading;
  if (own_drain.actor && (!is_wanted || own_drain.status.target.value != target)) {
    end_drain(self);
    self->state.registration->announce_topics();
    update_delivery_mode(self);
  }
  if (!is_wanted) own_drain.began_here = duty_of(broker) == broker_duty::leading;
  if (!is_wanted || own_drain.actor || !broker.parts.make_drain) return;
  own_drain.status = {.phase = drain_phase::preparing, .target = {target}};
  own_drain.actor = broker.parts.make_drain(self->system(), broker.config, self,
                                            broker.parts.connector, drain_scope::everything);
  self->monitor(own_drain.actor);
}

void end_drain(pointer self) {
  auto& broker = self->state;
  const auto former = std::exchange(*broker.drain, {});
  if (!former.actor) return;
  self->demonitor(former.actor.address());
  self->send_exit(former.actor, caf::exit_reason::user_shutdown);
}

bool bury_drain(pointer self, const caf::actor_addr& who) {
  const auto& actor = self->state.drain->actor;
  if (!actor || actor.address() != who) return false;
  end_drain(self); // the next tick starts another one
  return true;
}

void take_progress_of_drain(pointer self, drain_progressed& notification) {
  auto& broker = self->state;
  auto& own_drain = *broker.drain;
  if (!own_drain.actor || self->current_sender() != own_drain.actor.address()) return;
  const auto was_drained = is_fully_drained(broker);
  const auto before = std::exchange(own_drain.status, std::move(notification.status));
  if (was_drained != is_fully_drained(broker)) broker.registration->announce_topics({});
  own_drain.unread_topics.clear();
  for (const auto& one : own_drain.status.unread)
    own_drain.unread_topics.insert(one.topic);
  if (own_drain.status.phase == before.phase) return;
  self->state.registration->announce_topics();
  update_delivery_mode(self);
}

std::int32_t routed_permission(const state& broker) {
  const bool has_left = broker.drain->status.phase >= drain_phase::withdrawing;
  return broker.config.broker_permission & (has_left ? permission::read : permission::read_write);
}

bool is_drained_of(const state& broker, const topic_name& topic) {
  if (!broker.drain->status.is_settled) return false;
  // With its own name in that setting, an operator has given up its unread messages.
  return !broker.drain->unread_topics.contains(topic)
         || is_retired_by(broker.config.retired_brokers, {broker.config.broker_name});
}

std::optional<bool> is_fully_drained(const state& broker) {
  const auto& status = broker.drain->status;
  if (broker.config.drain_to.empty() || !status.unread.empty()) return false;
  return status.is_settled ? std::optional{true} : std::nullopt;
}

bool may_have_moved_timers(const state& broker) {
  const auto& own_drain = *broker.drain;
  return !broker.config.drain_to.empty()
         && (!own_drain.began_here || own_drain.status.phase == drain_phase::closed);
}

caf::result<drain_status> report_drain(pointer self, const get_drain_status&) {
  auto result = self->state.drain->status;
  const auto& config = self->state.config;
  result.accepts_sends =
    config.drain_to.empty() && (config.broker_permission & permission::write) != 0;
  if (!result.is_settled) return result;
  auto promise = self->make_response_promise<drain_status>();
  const auto status = std::make_shared<drain_status>(std::move(result));
  self->state.layouts->check_settled([=](bool are_settled) mutable {
    status->is_settled = are_settled && duty_of(self->state) == broker_duty::leading;
    promise.deliver(std::move(*status));
  });
  return promise;
}

bool is_closed_by_drain(const state& broker) {
  return broker.drain->status.phase == drain_phase::closed;
}

caf::result<send_receipt> move_timers(pointer self, deliver_due& due) {
  if (const auto mover = timer_mover(self, self->state.drain->actor))
    return self->delegate(mover, std::move(due));
  return make_error(errc::service_not_available, "the move of delayed messages is not confirmed");
}

caf::result<send_receipt> adopt_from_drained(pointer self, adopt_messages& moved) {
  const auto& broker = self->state;
  local_send batch{std::move(moved.batch)};
  batch.needs_replicas = true;
  batch.repeated &= has_move_mark(batch.drafts.span());
  const auto topic = batch.topic;
  if (!broker.config.drain_to.empty())
    return make_error(errc::service_not_available,
                      "broker " + broker.config.broker_name + " is also being drained");
  const bool is_timer = topic.value == timer_topic;
  const auto* known = broker.topics->find_open(topic);
  batch.is_key_copy = known != nullptr && is_compacted(*known);
  if (batch.queue.value < 0
      || (!is_timer && topic.value != repeats_topic && !batch.is_key_copy && !is_retry_topic(topic)
          && !is_dead_letter_topic(topic)))
    return make_error(
      errc::no_permission,
      "only timers, retries, dead letters, deduplication keys and compacted topics can be moved");
  if (is_timer) tell_used(self, timer_level);
  auto promise = self->make_response_promise<send_receipt>();
  if (known != nullptr) {
    take_moved(self, batch, promise);
    return promise;
  }
  auto store = [=](const caf::expected<topic_config>& made) mutable {
    if (made)
      take_moved(self, batch, promise);
    else
      promise.deliver(made.error());
  };
  if (auto refused = self->state.topics->create_for_group(topic, 1, std::move(store)))
    promise.deliver(std::move(refused));
  return promise;
}

caf::result<delayed_count> count_owed(pointer self) {
  auto promise = self->make_response_promise<delayed_count>();
  count_delayed(self, {}, [=](const delayed_count& count) {
    count_transactions(self, [delayed = count.messages,
                              answer = promise](std::int64_t open) mutable {
      if (delayed + open > 0)
        log::warn("broker-stops-owing", "the broker stops with ", delayed, " delayed messages and ",
                  open, " open transactions; they wait until it is back");
      answer.deliver(delayed_count{delayed + open});
    });
  });
  return promise;
}

} // namespace cafmq::front_door

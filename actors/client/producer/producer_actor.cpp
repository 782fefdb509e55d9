#include "actors/client/producer/producer_actor.hpp"

#include <memory>
#include <utility>

#include "actors/client/producer/producer_state_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

using namespace producing;

inbox::behavior_type producer_actor(producer_pointer self,
                                    const std::shared_ptr<producer_parts>& parts) {
  make_safe(self);
  auto& state = self->state;
  state.self = self;
  state.parts.emplace(std::move(*parts));
  state.sends.emplace(state.parts->config, state.parts->random());
  state.endings.emplace(group_name{state.parts->config.producer_group},
                        state.parts->config.send_msg_timeout);
  state.outages.emplace(client_role::producer, state.parts->config.producer_group);
  state.requests.emplace(state.parts->id, group_name{state.parts->config.producer_group});
  self->set_exit_handler(
    [self](caf::exit_msg& message) { self->state.stop(std::move(message.reason)); });
  self->delayed_send(self, tick_interval, producer_tick{});
  return {
    [=](const member_replaced& news) { self->state.give_way(news); },
    [=](const send_message& request) {
      auto& s = self->state;
      auto encoded = s.encode(request);
      const auto key = planted(bug::spread_keys) ? request.content.body : request.key;
      return s.send_for_actor<sent_message>(
        std::move(encoded), key, request.queue, [half = request.half](const auto& outcome) {
          auto sent = sent_message_of(outcome.single());
          if (half) sent.offset_msg_id.clear(); // it gets one with its own place
          return sent;
        });
    },
    [=](const send_messages& request) {
      auto& s = self->state;
      std::vector<message> reversed;
      if (planted(bug::reorder_sends))
        reversed.assign(request.contents.rbegin(), request.contents.rend());
      return s.send_for_actor<sent_messages>(
        s.parts->encoder.encode(reversed.empty() ? request.contents : reversed, s.parts->clock()),
        request.key, request.queue, [](const send_outcome& outcome) {
          sent_messages reply;
          for (const auto& result : outcome.all())
            reply.results.push_back(sent_message_of(result));
          if (planted(bug::reorder_sends)) std::reverse(reply.results.begin(), reply.results.end());
          return reply;
        });
    },
    [=](const send_message_oneway& request) { self->state.send_once(request.content); },
    [=](const end_transaction& request) { return self->state.end(request); },
    [=](const answer_checks& from) { self->state.begin_to_answer(from); },
    [=](const check_transactions& request) { self->state.check(request); },
    [=](const send_request& request) { return self->state.ask_consumers(request); },
    [=](const take_reply& answer) { self->state.requests->take(answer); },
    [=](const drain_outbox&) { self->state.drain(); },
    [=](const get_writable_queues& request) { return self->state.queues_of(request.topic); },
    [=](const close_producer&) { return self->state.close(); },
    [=](const topic_view& view) { self->state.show(view); },
    [=](const producer_tick& reminder) {
      self->state.tick();
      self->delayed_send(self, tick_interval, reminder);
    },
    [=](const producer_heartbeat&) { self->state.heartbeat(); },
    [=](ask_again) { self->state.wake(); },
  };
}

} // namespace

producer_handle spawn_producer(caf::actor_system& system, producer_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, producer_actor, std::make_shared<producer_parts>(std::move(parts)));
}

} // namespace cafmq

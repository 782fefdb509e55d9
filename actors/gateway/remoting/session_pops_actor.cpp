#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/pop_translation.hpp"
#include "messages/popping.hpp"
#include "messages/remoting/bodies.hpp"

namespace cafmq::gateway {

using remoting::response_code;

void take_pop(session_pointer self, const command& request, const answer_slip& to) {
  auto pop = read_pop(request);
  if (!pop) return refuse(self, to, pop.error());
  pop->client = self->state.client;
  const auto invisible = pop->invisible;
  ask_broker<popped_messages>(self, to, std::move(*pop), [=](const popped_messages& popped) {
    const auto& parts = *self->state.parts;
    const auto found = answer_of(popped, invisible, parts.facts, parts.clock());
    answer(self, to, found.header, found.records);
  });
}

/// Who acknowledges too late hears nothing of it, as from Apache's brokers: the message has come
/// again, or will. Who wants to have one for longer must know.
void take_ack(session_pointer self, const command& request, const answer_slip& to) {
  auto letter = read_settling(request);
  if (!letter) return refuse(self, to, letter.error());
  const auto kept = *letter;
  ask_broker<popped_settled>(self, to, std::move(*letter), [=](const popped_settled& settled) {
    if (kept.outcome == pop_outcome::done) return answer(self, to, {});
    auto result = answer_of(kept, self->state.parts->clock());
    if (!settled.late.empty()) {
      result.code = response_code::no_message;
      result.remark = "the time of this member is over: somebody else has the message, or has "
                      "finished it";
    }
    answer(self, to, result);
  });
}

void take_batch_ack(session_pointer self, const command& request, const answer_slip& to) {
  auto letters = read_settlings(request.body);
  if (!letters) return refuse(self, to, letters.error());
  if (letters->empty())
    return answer(self, to, {response_code::no_message, "the list names no message"});
  const auto open = std::make_shared<std::size_t>(letters->size());
  const auto finish_one = [=] {
    if (--*open == 0) answer(self, to, {});
  };
  for (auto& letter : *letters)
    self->request(self->state.parts->broker, caf::infinite, std::move(letter))
      .then([=](const popped_settled&) { finish_one(); },
            [=](const caf::error&) { finish_one(); }); // they come again
}

void choose_for_client(session_pointer self, const command& request, const answer_slip& to) {
  const auto query = remoting::read_assignment_query(request.body);
  if (!query) return refuse(self, to, query.error());
  const auto group = self->state.groups.find(query->group);
  if (group == self->state.groups.end())
    return refuse(self, to,
                  make_error(errc::group_not_exist, "this client is not in group "
                                                      + query->group.value
                                                      + "; its next heartbeat says so"));
  self->request(group->second, caf::infinite, choose_queues{query->client, query->topic})
    .then(
      [=](const chosen_queues& chosen) {
        answer(self, to, {}, remoting::assignment_body(chosen.queues, chosen.pops));
      },
      [=](const caf::error& why) { refuse(self, to, why); });
}

void set_request_mode(session_pointer self, const command& request, const answer_slip& to) {
  if (remoting::wants_pops(request.body)) return answer(self, to, {});
  answer(self, to,
         {response_code::system_error,
          "clients that leave the choice of their queues to the broker always pop here"});
}

} // namespace cafmq::gateway

#include "runtime/testing/scenario/virtual/waiting_listener_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <utility>

#include "actors/support/safe_actor.hpp"

namespace cafmq::scenario {

/// What became of the batch with this number, from outside.
struct batch_answer {
  std::int64_t number;
  consume_result result;
};

} // namespace cafmq::scenario

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::scenario::batch_answer)

namespace cafmq::scenario {

namespace {

using waiting_inbox = extended_handle<listener_handle, void(batch_answer)>;

struct waiting_state {
  static inline const char* name = "waiting_listener";

  /// By number: several batches may be parts of one delivery.
  std::map<std::int64_t, caf::typed_response_promise<consume_result>> promises;
  std::int64_t batches = 0;
};

waiting_inbox::behavior_type
waiting_listener_actor(waiting_inbox::stateful_pointer<waiting_state> self,
                       const std::shared_ptr<batch_line>& line) {
  make_safe(self);
  return {
    [=](const consume_batch& batch) -> caf::result<consume_result> {
      auto promise = self->make_response_promise<consume_result>();
      if (!line->is_open) return promise;
      const auto number = ++self->state.batches;
      self->state.promises.emplace(number, promise);
      line->batches.push_back(
        {batch, [number, to = caf::actor_cast<caf::actor>(self)](consume_result result) {
           caf::anon_send(to, batch_answer{number, std::move(result)});
         }});
      return promise;
    },
    [=](const batch_answer& answer) {
      self->state.promises.extract(answer.number).mapped().deliver(answer.result);
    },
  };
}

} // namespace

listener_handle spawn_waiting_listener(caf::actor_system& system,
                                       std::shared_ptr<batch_line> line) {
  return system.spawn(waiting_listener_actor, std::move(line));
}

} // namespace cafmq::scenario

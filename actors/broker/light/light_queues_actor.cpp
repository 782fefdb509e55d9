#include "actors/broker/light/light_queues_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/broker/light/light_wait_list.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace cafmq::light_pulls {

/// A reminder to itself.
struct end_waits {};

} // namespace cafmq::light_pulls

CAFMQ_LOCAL_MESSAGE(cafmq::light_pulls::end_waits)

namespace cafmq::light_pulls {

namespace {

using time_point = caf::actor_clock::time_point;

struct waiting_pull {
  local_pull request;
  caf::typed_response_promise<pulled_messages> promise;
};

struct light_queues_state {
  static inline const char* name = "light_queues";

  light_queues_parts parts;
  light_wait_list<waiting_pull> waiting;
  queue_offset seen;                       ///< in the last `queue_advanced`
  time_point reminder = time_point::max(); ///< the earliest one
};

using inbox = extended_handle<message_queue_handle, void(end_waits)>;
using pointer = inbox::stateful_pointer<light_queues_state>;

/// Whether a read would say more than that nothing is new.
bool has_response(const store_view& view, const local_pull& pull) {
  const local_queue queue{pull.topic, pull.queue};
  return pull.from < view.shown_max(queue)
         || pull.from > view.first_rewritten(queue, pull.history.log_epoch);
}

void read_all(pointer self, std::vector<waiting_pull> pulls) {
  for (auto& one : pulls)
    one.promise.delegate(self->state.parts.cold_reader, std::move(one.request));
}

void remind(pointer self) {
  auto& state = self->state;
  if (state.waiting.next_deadline() >= state.reminder) return;
  state.reminder = state.waiting.next_deadline();
  self->delayed_send(self, state.reminder - self->clock().now(), end_waits{});
}

caf::result<pulled_messages> take_pull(pointer self, local_pull& pull) {
  auto& state = self->state;
  if (pull.suspend.count() <= 0 || has_response(*state.parts.view, pull))
    return self->delegate(state.parts.cold_reader, std::move(pull));
  if (std::cmp_greater_equal(state.waiting.size(), state.parts.waiting_max))
    return make_error(
      errc::system_busy,
      std::to_string(state.waiting.size())
        + " pulls wait in light queues, which is the limit (pullRequestsWaitingMax)");
  auto promise = self->make_response_promise<pulled_messages>();
  state.waiting.add(light_tag(light_key_of(pull.topic.value)), self->clock().now() + pull.suspend,
                    {pull, promise});
  remind(self);
  return promise;
}

/// Goes through the new entries of the index, or through the pulls if those are fewer.
void wake(pointer self, queue_offset end) {
  auto& state = self->state;
  const auto from = std::exchange(state.seen, end);
  const auto is_ready = [&](const waiting_pull& one) {
    return has_response(*state.parts.view, one.request);
  };
  if (end <= from || std::cmp_greater(end - from, state.waiting.size()))
    return read_all(self, state.waiting.take_ready(std::nullopt, is_ready));
  for (const auto tag : state.parts.view->grown_light_queues(from, end))
    read_all(self, state.waiting.take_ready(tag, is_ready));
}

inbox::behavior_type light_queues_actor(pointer self, light_queues_parts parts) {
  make_safe(self);
  self->set_exit_handler([=](caf::exit_msg& message) {
    for (auto& one : self->state.waiting.take_due(time_point::max()))
      one.promise.deliver(make_error(errc::service_not_available, "the light queues are closed"));
    self->state.parts = {};
    self->quit(std::move(message.reason));
  });
  self->state.parts = std::move(parts);
  const auto* to = &self->state.parts;
  self->send(to->commit_log, watch_queue{all_light_queues()});
  return {
    [=](local_pull& pull) { return take_pull(self, pull); },
    [=](const get_queue_bounds& query) { return self->delegate(to->cold_reader, query); },
    [=](const search_offset& query) { return self->delegate(to->cold_reader, query); },
    [=](const queue_advanced& grown) { wake(self, grown.max); },
    [=](const end_waiting_pulls& request) {
      const auto is_ended = [&](const waiting_pull& one) { return request.ends(one.request); };
      for (auto& one : self->state.waiting.take_ready(std::nullopt, is_ended))
        one.promise.deliver(nothing_yet(one.request));
    },
    [=](end_waits) {
      const auto now = self->clock().now();
      if (self->state.reminder <= now) self->state.reminder = time_point::max();
      read_all(self, self->state.waiting.take_due(now));
      remind(self);
    },
  };
}

} // namespace

} // namespace cafmq::light_pulls

namespace cafmq {

message_queue_handle spawn_light_queues(caf::actor_system& system, light_queues_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, light_pulls::light_queues_actor, std::move(parts));
}

} // namespace cafmq

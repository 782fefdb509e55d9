#include "runtime/client/listener_calls_actor.hpp"

#include <caf/actor_system.hpp>
#include <cassert>
#include <utility>

#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "runtime/client/listener_job.hpp"
#include "runtime/client/message_trace.hpp"

namespace cafmq {

listener_calls::listener_calls(caf::scheduled_actor* self, options wanted)
    : self_(self), options_(std::move(wanted)) {
  std::visit([self](const auto& listener) { self->monitor(listener); }, options_.listener);
}

void listener_calls::call(std::span<const received_message> messages, completion then) {
  assert(!messages.empty());
  assert(messages.size() == 1 || !std::holds_alternative<message_listener>(options_.listener));
  if (const auto trace = options_.trace.lock())
    then = [end = trace->consuming(messages),
            next = std::move(then)](const consume_outcome& outcome) {
      end(outcome.status);
      next(outcome);
    };
  const auto number = ++last_;
  open_.emplace_hint(open_.end(), number, open_call{messages.front(), std::move(then)});
  const auto* single = std::get_if<message_listener>(&options_.listener);
  const auto response =
    single != nullptr
      ? make_request(self_, *single, caf::infinite, messages.front())
      : make_request(self_, std::get<batch_listener>(options_.listener), caf::infinite,
                     message_batch{{messages.begin(), messages.end()}});
  response.then([this, number](const consume_outcome& outcome) { complete(number, outcome); },
                [this, number](const caf::error& why) { fail(number, why); });
}

void listener_calls::complete(std::uint64_t number, const consume_outcome& outcome) {
  if (const auto found = open_.extract(number); !found.empty()) found.mapped().then(outcome);
}

void listener_calls::fail(std::uint64_t number, const caf::error& why) {
  if (why == caf::sec::request_receiver_down) return complete(number, consume_status::not_begun);
  const auto found = open_.find(number);
  if (found == open_.end()) return;
  const auto& first = found->second.first;
  log::warn("listener-failed", "the listener failed on ",
            log::one_message{first.msg_id(), first.trace_id()}, " of topic ",
            log::as{"topic", first.topic()}, ": ", self_->system().render(why));
  complete(number, consume_status::reconsume_later);
}

void listener_calls::expire() {
  if (options_.timeout.count() <= 0) return;
  while (!open_.empty() && open_.begin()->second.age >= options_.timeout) {
    report_listener_timeout(open_.begin()->second.first);
    complete(open_.begin()->first, consume_status::reconsume_later);
  }
  for (auto& [number, one] : open_)
    one.age += check_interval;
}

void listener_calls::abandon() {
  for (const auto& [number, one] : std::exchange(open_, {}))
    one.then(consume_status::not_begun);
}

} // namespace cafmq

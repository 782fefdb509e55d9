#include "actors/client/consumer/listener_desk_actor.hpp"

#include <algorithm>

#include "actors/client/consumer/consumer_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::consuming {

void listener_desk::open(consumer_state& consumer) {
  consumer_ = &consumer;
  // Their defaults differ, so the one that the program has set applies.
  const auto configured = consumer.parts.config.consume_thread_nums;
  const bool is_set = configured != consumer_config{}.consume_thread_nums;
  concurrency_ =
    is_set && consumer.parts.listener_threads == 1 ? configured : consumer.parts.listener_threads;
}

void listener_desk::deliver(consume_batch batch) {
  if (consumer_->parts.listen) {
    auto tell = [consumer = caf::actor_cast<inbox>(consumer_->self)](consumed_parts done) {
      caf::anon_send(consumer, std::move(done));
    };
    consumer_->parts.listen(std::make_shared<shared_batch>(std::move(batch), std::move(tell)));
    return;
  }
  line_.put(std::make_shared<shared_batch>(std::move(batch)));
  feed_actor();
}

void listener_desk::recall(const message_queue& queue) {
  const auto& parts = consumer_->parts;
  for (const auto& rest : parts.recall ? parts.recall(queue) : line_.recall(queue))
    consumer_->machine->returned(rest, consumer_->now());
}

void listener_desk::feed_actor() {
  const auto& parts = consumer_->parts;
  while (parts.listener && std::ssize(in_flight_) < concurrency_) {
    auto shared = line_.front();
    if (!shared) return;
    auto part = shared->claim(parts.config.consume_message_batch_max_size);
    auto batch = shared->batch();
    if (part.begin != batch.begin) batch.reconsume_times = 0;
    batch.begin = part.begin;
    batch.end = part.end;
    batch.count = part.count;
    const auto number = ++last_;
    in_flight_.emplace(number, request{batch.delivery, part, consumer_->now()});
    make_request(consumer_->self, parts.listener, caf::infinite, std::move(batch))
      .then(
        [this, number](const consume_result& result) {
          succeed(number, result);
          consumer_->pump();
        },
        [this, number](const caf::error& why) {
          fail(number, why);
          consumer_->pump();
        });
  }
}

/// A clock that stands still, as in simulations, says that the listener is quick.
std::chrono::nanoseconds listener_desk::elapsed(const request& one) const {
  return std::max<std::chrono::nanoseconds>(consumer_->now() - one.began,
                                            std::chrono::nanoseconds{1});
}

void listener_desk::succeed(std::uint64_t number, const consume_result& result) {
  const auto found = in_flight_.extract(number);
  if (found.empty()) return;
  const auto& one = found.mapped();
  const auto took = result.elapsed.count() > 0 ? result.elapsed : elapsed(one);
  consumer_->machine->consumed(
    {one.delivery, {one.part}, places_of(result.failed), result.untried, took, result.delay_level},
    consumer_->now());
  feed_actor();
}

void listener_desk::fail(std::uint64_t number, const caf::error& why) {
  if (why == caf::sec::request_receiver_down) // no living actor has seen these messages
    return succeed(number, {{}, {}, queue_offset{0}});
  const auto found = in_flight_.extract(number);
  if (found.empty()) return;
  const auto& one = found.mapped();
  log::warn("listener-failed", sentence(why),
            log::about(log::as{"group", consumer_->parts.config.consumer_group}));
  consumer_->machine->listener_failed(one.delivery, one.part, elapsed(one), consumer_->now());
  feed_actor();
}

time_point listener_desk::next_deadline() const {
  const auto& config = consumer_->parts.config;
  if (in_flight_.empty() || config.orderly || config.consume_timeout.count() <= 0)
    return time_point::max();
  return in_flight_.begin()->second.began + config.consume_timeout;
}

void listener_desk::expire() {
  while (next_deadline() <= consumer_->now())
    fail(in_flight_.begin()->first,
         make_error(errc::request_timeout, "the listener timed out (consumeTimeout)"));
}

} // namespace cafmq::consuming

#include "actors/client/consumer/listener_desk_actor.hpp"

#include <algorithm>

#include "actors/client/consumer/consumer_state_actor.hpp"
#include "actors/support/log.hpp"

namespace cafmq::consuming {

void listener_desk::open(consumer_state& consumer) {
  consumer_ = &consumer;
  sizing_ = batch_sizing{consumer.parts.config.consume_message_batch_max_size};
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
  while (parts.listener && at_work_ < parts.listener_threads) {
    auto shared = line_.front();
    if (!shared) return;
    auto part = shared->claim(sizing_.messages());
    auto batch = shared->batch();
    if (part.begin != batch.begin) batch.reconsume_times = 0;
    batch.begin = part.begin;
    batch.end = part.end;
    batch.count = part.count;
    ++at_work_;
    // A clock that stands still, as in simulations, says that the listener is quick.
    auto elapsed = [this, began = consumer_->now()] {
      return std::max<std::chrono::nanoseconds>(consumer_->now() - began,
                                                std::chrono::nanoseconds{1});
    };
    const auto limit =
      batch.in_order ? caf::duration{caf::infinite} : caf::duration{parts.config.consume_timeout};
    consumer_->self->request(parts.listener, limit, std::move(batch))
      .then(
        [this, part, elapsed, id = shared->batch().delivery](const consume_result& result) {
          --at_work_;
          auto took = result.elapsed.count() > 0 ? result.elapsed : elapsed();
          sizing_.observe(part.count, took);
          consumer_->machine->consumed(
            {id, {part}, places_of(result.failed), result.untried, took, result.delay_level},
            consumer_->now());
          feed_actor();
          consumer_->pump();
        },
        [this, part, elapsed, id = shared->batch().delivery](const caf::error& why) {
          --at_work_;
          log::warn("listener-failed", sentence(why),
                    log::about(log::as{"group", consumer_->parts.config.consumer_group}));
          consumer_->machine->listener_failed(id, part, elapsed(), consumer_->now());
          feed_actor();
          consumer_->pump();
        });
  }
}

} // namespace cafmq::consuming

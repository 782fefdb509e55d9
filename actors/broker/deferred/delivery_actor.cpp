#include "actors/broker/deferred/delivery_actor.hpp"

#include <caf/event_based_actor.hpp>
#include <memory>
#include <string>
#include <utility>

#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/delay.hpp"
#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::delivering {

namespace {

constexpr std::chrono::milliseconds between_tries{100};

/// These would be refused for ever.
bool is_final(const caf::error& why) {
  const auto code = code_of(why);
  return code == errc::message_illegal || code == errc::invalid_parameter;
}

void deliver_one(caf::event_based_actor* self, const local_broker_handle& broker,
                 const deliver_due& due, log_position waited_at,
                 const std::function<void()>& then) {
  make_request(self, broker, caf::infinite, due)
    .then([=](const send_receipt&) { then(); },
          [=](const caf::error& why) {
            const auto& batch = due.batch;
            if (is_final(why)) {
              log::error("delayed-not-delivered", batch.count, " pending messages for topic ",
                         batch.topic, " cannot be delivered: ", sentence(why));
              return then();
            }
            log::debug("delayed-retried", "pending messages for topic ", batch.topic,
                       " will be retried: ", sentence(why));
            refused_delivery again{due, then, waited_at};
            again.due.batch.repeated = true; // it may be stored all the same
            self->delayed_send(self, between_tries, std::move(again));
          });
}

} // namespace

void deliver(caf::event_based_actor* self, const local_broker_handle& broker, message_type type,
             std::vector<due_batch> batches, const std::function<void()>& then) {
  const auto open = std::make_shared<std::size_t>(batches.size() + 1);
  const auto end_one = [=] {
    if (--*open == 0) then();
  };
  for (auto& one : batches) {
    deliver_due due;
    due.batch.producer_group.value = schedule_group;
    due.batch.topic = std::move(one.to.topic);
    due.batch.queue = one.to.id;
    due.batch.count = one.count;
    due.batch.drafts = byte_block{std::move(one.drafts)};
    due.batch.repeated = one.may_be_there;
    due.batch.not_before = one.not_before;
    due.batch.type = type;
    due.moves = one.moves;
    deliver_one(self, broker, due, one.waited_at, end_one);
  }
  end_one();
}

void deliver_again(caf::event_based_actor* self, const local_broker_handle& broker,
                   const refused_delivery& refused, const topic_deletions& deletions) {
  if (deletions.covers(refused.due.batch.topic.value, refused.waited_at)) return refused.then();
  deliver_one(self, broker, refused.due, refused.waited_at, refused.then);
}

} // namespace cafmq::delivering

#include <utility>

#include "actors/client/producer/producer_state_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/name_server.hpp"

namespace cafmq::producing {

void producer_state::transmit(transaction_endings::request& request) {
  make_request(self, request.broker, caf::infinite, std::move(request.content))
    .then(
      [=, this, number = request.number](const transactions_ended& answer) {
        endings->answered(number, answer);
        pump();
      },
      [=, this, number = request.number](const caf::error& why) {
        log::debug("transaction-end-repeated",
                   "retrying transaction commits and rollbacks: ", sentence(why));
        endings->failed(number);
        pump();
      });
}

void producer_state::accept_ending(transaction_ending ending) {
  if (!ending.is_confirmed) ending.master = sends->brokers()[ending.broker];
  endings->accept(std::move(ending), now());
}

caf::result<transaction_ended> producer_state::end(const end_transaction& wanted) {
  auto promise = self->make_response_promise<transaction_ended>();
  if (options.tracer.ending) options.tracer.ending(wanted);
  const auto& half = wanted.half;
  const auto done = [=](const caf::expected<transaction_end>& outcome) mutable {
    if (outcome)
      promise.deliver(transaction_ended{*outcome});
    else
      promise.deliver(outcome.error());
  };
  accept_ending({.broker = half.queue.broker,
                 .decision = {half.msg_id, half.offset, wanted.state},
                 .done = done,
                 .is_confirmed = half.status == send_status::send_ok,
                 .origin = half.origin});
  pump_soon();
  return promise;
}

void producer_state::begin_to_answer(const answer_checks& from) {
  checker = from.checker;
  has_answers = true;
  // Every broker has this topic, and may have to ask, also before anything is sent.
  self->send(parts->client, watch_topic{{std::string{half_topic}}, false});
  for (auto& [broker, known] : joined) // they are told at once
    known.next_beat = now();
  heartbeat();
}

void producer_state::check(const check_transactions& request) {
  for (auto& question : requests_of(request)) {
    if (checker)
      ask(std::move(question));
    else if (parts->transactions.ask)
      parts->transactions.ask(std::move(question));
  }
  settle();
}

void producer_state::ask(transaction_question question) {
  make_request(self, checker, caf::infinite, std::move(question.of))
    .then(
      [this, answer = std::move(question.answer)](const transaction_checked& found) mutable {
        answer.decision.state = found.state;
        if (found.state == transaction_state::unknown) return;
        endings->accept(std::move(answer), now());
        pump_soon();
      },
      [](const caf::error& why) {
        log::warn("transaction-check-failed",
                  "the outcome of a transaction is unknown: ", sentence(why));
      });
}

caf::result<received_reply> producer_state::ask_consumers(const send_request& wanted) {
  auto promise = self->make_response_promise<received_reply>();
  if (const auto known = clusters.find(wanted.content.topic); known != clusters.end()) {
    send(wanted, known->second, promise);
    return promise;
  }
  ++lookups;
  make_request(self, parts->client, wanted.timeout, get_topic_route{wanted.content.topic})
    .then(
      [=, this](const topic_route& route) {
        --lookups;
        const auto cluster = route.brokers.empty() ? "" : route.brokers.front().cluster.value;
        send(wanted, clusters[wanted.content.topic] = cluster, promise);
      },
      [=, this](caf::error& why) mutable {
        --lookups;
        promise.deliver(std::move(why));
      });
  return promise;
}

void producer_state::send(const send_request& wanted, const std::string& cluster,
                          caf::typed_response_promise<received_reply> promise) {
  auto request = wanted.content;
  const auto id = requests->begin(request, cluster, wanted.timeout, now(),
                                  [=](const caf::expected<received_reply>& answer) mutable {
                                    if (answer)
                                      promise.deliver(*answer);
                                    else
                                      promise.deliver(answer.error());
                                  });
  if (!options.reply_address.value.empty())
    request.set(property::reply_to_client, options.reply_address.value);
  submit({.messages = {&request, 1}, .choice = {{}, {}, wanted.key}, .may_wait = false},
         [=, this](const send_outcome& outcome) {
           if (!outcome.stored()) requests->fail(id, outcome.failure());
         });
}

} // namespace cafmq::producing

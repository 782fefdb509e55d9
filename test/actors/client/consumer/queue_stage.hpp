#pragma once

#include <algorithm>
#include <chrono>
#include <doctest/doctest.h>
#include <memory>

#include "actors/client/consumer/queue_consumer.hpp"
#include "actors/client/consumer/stored_records.hpp"

namespace cafmq::test {

inline const message_queue first_queue{{"orders"}, {"broker-a"}, {0}};

/// A queue consumer, linked, with what it wants done.
struct queue_stage {
  explicit queue_stage(consumer_config config = {}, std::string_view expression = "*",
                       const message_queue& queue = first_queue) {
    context.config = std::move(config);
    context.config.consumer_group = "billing";
    context.client = {"m1"};
    context.start = {context.config.from, 1'000};
    consumer =
      std::make_unique<queue_consumer>(context, queue, *subscription_expression::parse(expression));
    consumer->link(true, now, out);
  }
  void start(std::int64_t committed, queue_history history = {}) {
    consumer->start({{committed}, history}, queue_consumer::committed_offset::known, now, out);
  }
  void assign(std::int64_t committed, queue_history history = {}) {
    consumer->assigned({{committed}, history}, now, out);
  }
  template <class T>
  std::vector<T> take() {
    std::vector<T> found;
    for (auto& effect : out)
      if (auto* one = std::get_if<T>(&effect)) found.push_back(*one);
    out.clear();
    return found;
  }
  /// The question that is open now. Pre: exactly one was asked since the last take.
  template <class Request>
  std::pair<std::int64_t, Request> asked() {
    auto questions = take<ask_about_queue>();
    REQUIRE(questions.size() == 1);
    REQUIRE(std::holds_alternative<Request>(questions[0].request));
    return {questions[0].ticket, std::get<Request>(questions[0].request)};
  }
  /// Answers the open pull with messages first..last and returns what was delivered.
  std::vector<consume_batch> pulled(std::int64_t first, std::int64_t last) {
    auto [ticket, pull] = asked<pull_messages>();
    pulled_messages answer{pull_status::found,
                           {last + 1},
                           {0},
                           {last + 1},
                           static_cast<std::int32_t>(last - first + 1),
                           records_between(first, last),
                           {},
                           {}};
    consumer->answer(ticket, answer, now, out);
    std::vector<consume_batch> batches;
    for (auto& effect : out)
      if (auto* one = std::get_if<deliver_batch>(&effect)) batches.push_back(one->batch);
    return batches;
  }
  void answer(const consume_batch& batch, const std::vector<queue_offset>& failed = {},
              queue_offset untried = no_offset) {
    tell(tried(batch, failed, untried));
  }
  void tell(const consumed_parts& result) {
    auto& what = context.deliveries.at(result.delivery);
    for (const auto& part : result.parts)
      what.open -= part.bytes();
    auto copy = what;
    if (copy.open == 0) context.deliveries.erase(result.delivery);
    consumer->consumed(copy, result, now, out);
    consumer->check_invariants();
    answer_returns();
  }
  /// The broker takes failed messages, or does not, as `takes_failed` says.
  void answer_returns() {
    const auto is_return = [](const auto& effect) {
      return std::holds_alternative<return_failed>(effect);
    };
    for (auto one = std::find_if(out.begin(), out.end(), is_return); one != out.end();
         one = std::find_if(out.begin(), out.end(), is_return)) {
      given_back.push_back(std::get<return_failed>(*one).request);
      const auto offsets = std::get<return_failed>(*one).offsets;
      out.erase(one);
      consumer->returned(offsets, takes_failed, now, out);
      consumer->check_invariants();
    }
  }
  /// As a listener that is asked for what it has not begun.
  void give_back(const consume_batch& batch) {
    auto what = context.deliveries.extract(batch.delivery).mapped();
    what.open = 0;
    consumer->returned(what, now, out);
  }
  void pass(std::chrono::milliseconds span) {
    now += span;
    consumer->tick(now, out);
    answer_returns();
  }

  queue_consumer::time_point now{std::chrono::hours{1}};
  consumer_context context;
  consumer_effects out;
  bool takes_failed = false;
  std::vector<return_messages> given_back;
  std::unique_ptr<queue_consumer> consumer;
};

inline pulled_messages empty(pull_status status, std::int64_t next) {
  return {status, {next}, {0}, {next}, 0, {}, {}, {}};
}

inline committed_offsets has_committed(std::int64_t offset) {
  return {{{{first_queue.topic, first_queue.id}, {offset}}}};
}

} // namespace cafmq::test

#include "actors/client/consumer/program_desk_actor.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "actors/client/consumer/consumer_state_actor.hpp"

namespace cafmq::consuming {

namespace {

void answer_queues(caf::typed_response_promise<topic_queues>& promise, const topic_view& view) {
  if (view.read_queues.empty() && view.problem != 0)
    promise.deliver(make_error(static_cast<errc>(view.problem), view.problem_sentence));
  else
    promise.deliver(topic_queues{view.read_queues});
}

} // namespace

void awaited_commit::settle(caf::error reason) {
  if (reason && !failure) failure = std::move(reason);
  if (--open > 0) return;
  if (failure)
    promise.deliver(std::move(failure));
  else
    promise.deliver(offsets_committed{});
}

caf::result<consumer_closed> program_desk::close() {
  auto promise = consumer_->self->make_response_promise<consumer_closed>();
  closings_.push_back(promise);
  consumer_->machine->close(consumer_->now());
  consumer_->pump();
  return promise;
}

caf::result<offsets_committed>
program_desk::await_commit(const std::function<caf::error()>& commit) {
  consumer_->pump();
  auto awaited = std::make_shared<awaited_commit>();
  awaited->promise = consumer_->self->make_response_promise<offsets_committed>();
  awaited->open = 1; // this function's own share
  awaited_ = awaited;
  auto left_out = commit();
  consumer_->pump();
  awaited_ = nullptr;
  auto promise = awaited->promise;
  awaited->settle(std::move(left_out));
  return promise;
}

caf::result<offsets_committed> program_desk::commit_now() {
  return await_commit([this] { return consumer_->machine->commit_all(consumer_->now()); });
}

caf::result<offsets_committed> program_desk::commit(const commit_position& wish) {
  return await_commit([this, &wish] {
    return consumer_->machine->commit_position(wish.queue, wish.offset, consumer_->now());
  });
}

caf::result<queues_assigned> program_desk::assign(const std::vector<message_queue>& queues) {
  for (const auto& queue : queues)
    consumer_->watch(queue.topic);
  auto refusal = consumer_->machine->assign(queues, consumer_->now());
  consumer_->pump();
  if (refusal) return refusal;
  return queues_assigned{};
}

caf::result<queue_sought> program_desk::seek(const seek_queue& where) {
  if (where.target == seek_target::offset) return seek(where.queue, where.offset);
  return ask_broker<queue_sought>(
    where.queue, get_queue_bounds{where.queue.topic, where.queue.id},
    [=, this](const queue_bounds& bounds) {
      return seek(where.queue, where.target == seek_target::begin ? bounds.min : bounds.max);
    });
}

caf::expected<queue_sought> program_desk::seek(const message_queue& queue, queue_offset to) {
  auto refusal = consumer_->machine->seek(queue, to, consumer_->now());
  consumer_->pump();
  if (refusal) return refusal;
  return queue_sought{};
}

/// Puts a question of the program to a queue's broker, as soon as that is linked. These are rare,
/// so CAF's own deadline serves.
template <class Result, class Request, class Convert>
caf::result<Result> program_desk::ask_broker(const message_queue& queue, const Request& request,
                                             Convert convert) {
  auto promise = consumer_->self->make_response_promise<Result>();
  auto ask = [=, this](const broker_handle& broker) mutable {
    if (!broker) {
      promise.deliver(
        make_error(errc::broker_not_exist, "broker " + queue.broker.value + " cannot be reached"));
      return;
    }
    consumer_->self->request(broker, consumer_->parts.request_limit, request)
      .then(
        [promise, convert](const answer_of<Request>& answer) mutable {
          caf::expected<Result> converted = convert(answer);
          if (converted)
            promise.deliver(std::move(*converted));
          else
            promise.deliver(std::move(converted.error()));
        },
        [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  };
  if (auto link = consumer_->links.find(queue.broker); link != consumer_->links.end()) {
    ask(link->second);
  } else {
    consumer_->watch(queue.topic);
    waiting_.push_back(
      {consumer_->now() + consumer_->parts.request_limit, queue.broker, std::move(ask)});
    consumer_->pump();
  }
  return promise;
}

void program_desk::linked(const broker_name& broker, const broker_handle& handle) {
  for (auto& question : std::exchange(waiting_, {}))
    if (question.broker == broker)
      question.ask(handle);
    else
      waiting_.push_back(std::move(question));
}

void program_desk::tick() {
  auto now = consumer_->now();
  for (auto& question : std::exchange(waiting_, {}))
    if (now >= question.deadline)
      question.ask({});
    else
      waiting_.push_back(std::move(question));
}

std::chrono::steady_clock::time_point program_desk::next_deadline() const {
  auto earliest = std::chrono::steady_clock::time_point::max();
  for (const auto& question : waiting_)
    earliest = std::min(earliest, question.deadline);
  return earliest;
}

caf::result<found_offset> program_desk::committed(const message_queue& queue) {
  fetch_offsets request{{consumer_->parts.config.consumer_group}, {{queue.topic, queue.id}}};
  return ask_broker<found_offset>(
    queue, request, [](const committed_offsets& answer) -> caf::expected<found_offset> {
      return found_offset{answer.positions.empty() ? no_offset : answer.positions.front().offset};
    });
}

caf::result<found_offset> program_desk::offset_for_time(const get_offset_for_time& what) {
  search_offset request{what.queue.topic, what.queue.id, what.timestamp, time_boundary::lower};
  return ask_broker<found_offset>(
    what.queue, request,
    [](const found_offset& answer) -> caf::expected<found_offset> { return answer; });
}

caf::result<topic_queues> program_desk::queues_of(const topic_name& topic) {
  auto promise = consumer_->self->make_response_promise<topic_queues>();
  auto view = consumer_->views.find(topic);
  if (view != consumer_->views.end()
      && (!view->second.read_queues.empty() || view->second.problem != 0)) {
    answer_queues(promise, view->second);
  } else {
    queue_questions_[topic].push_back(promise);
    consumer_->watch(topic);
  }
  return promise;
}

void program_desk::shown(const topic_view& view) {
  if (auto asked = queue_questions_.extract(view.topic); !asked.empty())
    for (auto& promise : asked.mapped())
      answer_queues(promise, view);
}

void program_desk::closed(const consumer_closed& how) {
  for (auto& promise : std::exchange(closings_, {}))
    promise.deliver(how);
  for (auto& [topic, promises] : std::exchange(queue_questions_, {}))
    for (auto& promise : promises)
      promise.deliver(make_error(errc::client_closed, "the consumer was closed"));
  for (auto& question : std::exchange(waiting_, {}))
    question.ask({});
}

} // namespace cafmq::consuming

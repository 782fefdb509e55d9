#include "actors/client/producer/send_retry.hpp"

#include <cassert>
#include <cstdlib>
#include <exception>

#include "messages/codec/java_hash.hpp"

namespace cafmq {

bool leaves_doubt(const caf::error& why) {
  return why.category() != error_category || code_of(why) == errc::client_closed;
}

bool is_passing(errc code) {
  return code == errc::system_busy || code == errc::service_not_available;
}

bool is_retriable_answer(errc code, send_mode mode) {
  if (code == errc::service_not_available) return mode != send_mode::oneway;
  if (mode != send_mode::sync) return false;
  switch (code) {
    case errc::topic_not_exist:
    case errc::system_error:
    case errc::system_busy:
    case errc::no_permission: return true;
    default: return false;
  }
}

std::int32_t attempts_max(send_mode mode, const producer_config& config) {
  switch (mode) {
    case send_mode::sync: return 1 + config.retry_times_when_send_failed;
    case send_mode::async: return 1 + config.retry_times_when_send_async_failed;
    case send_mode::oneway: break;
  }
  return 1;
}

namespace {

caf::expected<message_queue> selected_queue(const queue_selector& selector,
                                            const topic_view& view) {
  try {
    return selector(view.write_queues);
  } catch (const std::exception& thrown) {
    return make_error(errc::invalid_parameter, "the queue selector for topic " + view.topic.value
                                                 + " threw an exception: " + thrown.what());
  } catch (...) {
    return make_error(errc::invalid_parameter,
                      "the queue selector for topic " + view.topic.value + " threw an exception");
  }
}

message_queue hashed_queue(const queue_choice& choice, const topic_view& view) {
  // In 64 bits, because -2^31 has no absolute value in 32.
  const auto hash = std::abs(static_cast<std::int64_t>(java_hash(choice.key)));
  if (!choice.is_message_group || view.route.empty())
    return view.write_queues[static_cast<std::size_t>(hash % std::ssize(view.write_queues))];
  std::int64_t count = 0;
  for (const auto& part : view.route)
    count += part.write_queues;
  auto index = hash % count;
  auto part = view.route.begin();
  for (; index >= part->write_queues; ++part)
    index -= part->write_queues;
  return {view.topic, part->broker, {static_cast<std::int32_t>(index)}};
}

} // namespace

caf::expected<message_queue> chosen_queue(const queue_choice& choice, const topic_view& view) {
  assert(!view.write_queues.empty() || !view.route.empty());
  if (choice.queue.broker.value.empty() && !choice.selector) return hashed_queue(choice, view);
  auto queue = choice.selector ? selected_queue(choice.selector, view)
                               : caf::expected<message_queue>{choice.queue};
  if (!queue) return queue;
  if (queue->topic != view.topic)
    return make_error(errc::invalid_parameter, "the chosen queue belongs to topic "
                                                 + queue->topic.value + ", the message to "
                                                 + view.topic.value);
  if (view.addresses.count(queue->broker) == 0)
    return make_error(errc::broker_not_exist, "the chosen queue is on broker " + queue->broker.value
                                                + ", which does not serve topic "
                                                + view.topic.value);
  return queue;
}

} // namespace cafmq

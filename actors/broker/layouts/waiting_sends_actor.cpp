#include "actors/broker/layouts/waiting_sends_actor.hpp"

#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// RocketMQ's producers give a send 3 s, and repeat it only twice.
constexpr std::chrono::milliseconds unplaced_wait_max{2'000};
/// Senders that know the layout repeat a send until its deadline.
constexpr std::chrono::milliseconds placed_wait_max{250};
constexpr std::chrono::milliseconds layout_poll_interval{5}, forward_retry_interval{50};

} // namespace

void waiting_sends::add(local_send batch, promise to, const caf::error& why) {
  if (is_storing_) return static_cast<void>(to.deliver(why));
  const line_key key{batch.topic, batch.key_hash};
  const auto until = broker_.now() + (batch.key_hash ? unplaced_wait_max : placed_wait_max);
  auto& line = lines_[key];
  line.push_back({std::move(batch), std::move(to), until, why});
  if (line.size() == 1) advance(key);
}

void waiting_sends::advance(const line_key& key) {
  auto& line = lines_.at(key);
  for (; !line.empty(); line.pop_front())
    if (!try_to_end(key, line.front())) return;
  lines_.erase(key);
}

bool waiting_sends::try_to_end(const line_key& key, entry& first) {
  const auto refuse = [&](const caf::error& why) {
    first.to.deliver(why);
    return true;
  };
  if (const auto refused = broker_.check_role(service::storing)) return refuse(refused);
  if (broker_.now() >= first.until) return refuse(first.problem);
  const auto place = ports_.locate(first.batch);
  if (place.problem) {
    if (!place.may_pass) return refuse(place.problem);
    first.problem = place.problem;
    ports_.call_later(layout_poll_interval, [this, key] { advance(key); });
    return false;
  }
  if (!place.queue || place.queue->broker.value == broker_.config().broker_name) {
    is_storing_ = true;
    ports_.store(first.batch, first.to);
    is_storing_ = false;
    return true;
  }
  send_batch forwarded = first.batch;
  forwarded.queue = place.queue->id;
  forwarded.layout = place.fingerprint;
  // The response can come before `forward` returns, while the caller still uses the line.
  peers_.forward(place.queue->broker, forwarded,
                 [this, key, queue = *place.queue](const caf::expected<send_receipt>& response) {
                   ports_.call_later({}, [=, this] { take_response(key, queue, response); });
                 });
  return false;
}

void waiting_sends::take_response(const line_key& key, const message_queue& queue,
                                  caf::expected<send_receipt> response) {
  auto& line = lines_.at(key);
  auto& first = line.front();
  const auto whose = "broker " + queue.broker.value + " has the queue of this message group";
  if (response) {
    if (response->queue.value < 0) response->queue = queue.id;
    first.to.deliver(std::move(*response));
  } else if (const auto& why = response.error(); why.category() != error_category) {
    ports_.compare(queue.topic);
    first.to.deliver(make_error(errc::outcome_unknown,
                                whose + ", and gave no response; the message may be stored"));
  } else if (broker_peers::is_unreachable(why)) {
    first.problem = make_error(errc::service_not_available, whose + ": " + sentence(why));
    ports_.compare(queue.topic);
    return ports_.call_later(forward_retry_interval, [this, key] { advance(key); });
  } else {
    first.to.deliver(why);
  }
  line.pop_front();
  advance(key);
}

} // namespace cafmq

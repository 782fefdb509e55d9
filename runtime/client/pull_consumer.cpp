#include "runtime/client/pull_consumer.hpp"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "messages/batch_messages.hpp"
#include "messages/groups.hpp"
#include "messages/queue_bounds.hpp"
#include "runtime/client/consumer_link.hpp"
#include "runtime/client/listener_job.hpp"
#include "runtime/client/message_trace.hpp"

namespace cafmq {

namespace {

/// Messages of one queue that were polled, and are not settled yet.
struct polled_messages {
  shared_batch_ptr batch;
  batch_part part;

  /// The program has consumed them, or has not tried any.
  void settle(bool consumed) const {
    batch->tell({batch->batch().delivery, {part}, {}, consumed ? no_offset : queue_offset{0}, {}});
  }
};

/// Batches on their way from the consumer actor to the polling thread.
class batch_shelf {
public:
  void put(shared_batch_ptr batch) {
    {
      std::lock_guard lock{mutex_};
      if (!closed_) line_.put(std::exchange(batch, {}));
    }
    if (batch) polled_messages{batch, batch->claim(batch->batch().count)}.settle(false);
    news_.notify_one();
  }

  /// Nobody will poll what comes now.
  void close() {
    std::lock_guard lock{mutex_};
    closed_ = true;
  }

  void wake() {
    std::lock_guard lock{mutex_};
    is_woken_ = true;
    news_.notify_all();
  }

  std::optional<polled_messages> take(std::chrono::steady_clock::time_point deadline) {
    std::unique_lock lock{mutex_};
    shared_batch_ptr next;
    news_.wait_until(lock, deadline,
                     [&] { return is_woken_ || (next = line_.front()) != nullptr; });
    if (std::exchange(is_woken_, false) || !next) return std::nullopt;
    auto all = next->claim(next->batch().count);
    return polled_messages{std::move(next), all};
  }

  /// Takes back what nobody has polled of a queue.
  std::vector<returned_part> recall(const message_queue& queue) {
    std::lock_guard lock{mutex_};
    return line_.recall(queue);
  }

private:
  std::mutex mutex_;
  std::condition_variable news_;
  work_line line_;
  bool closed_ = false;
  bool is_woken_ = false;
};

} // namespace

class pull_consumer::inside {
public:
  inside(const std::shared_ptr<client_core>& core, consumer_config config)
      : link(core, std::move(config)),
        trace(message_trace::of_consumed(core, link.config().consumer_group)) {}

  ~inside() { close(false); }

  result<done> start() {
    if (link.core()->has_forked()) return failure_of(fork_error());
    if (closed) return failure{errc::client_closed, "the consumer was closed"};
    if (link.started()) return done{};
    return link.start([shelf = shelf](shared_batch_ptr batch) { shelf->put(std::move(batch)); },
                      [shelf = shelf](const message_queue& queue) { return shelf->recall(queue); });
  }

  result<done> assign(const std::vector<message_queue>& queues) {
    if (link.has_subscriptions())
      return failure{errc::invalid_parameter,
                     "this consumer has subscribed to topics, so its group shares their queues"};
    link.config().sharing.strategy = "NONE";
    if (auto started = start(); !started) return started;
    return as_done(link.ask<queues_assigned>(assign_queues{queues}));
  }

  result<std::vector<received_message>> poll(std::chrono::milliseconds timeout) {
    if (!link.started() && !link.has_subscriptions())
      return failure{errc::invalid_parameter, "subscribe or assign queues before polling"};
    if (auto started = start(); !started) return started.error();
    settle_polled(true);
    constexpr std::chrono::milliseconds timeout_max = std::chrono::hours{24 * 365}; // clocks end
    auto deadline = std::chrono::steady_clock::now() + std::min(timeout, timeout_max);
    std::vector<received_message> messages;
    while (auto next = shelf->take(deadline)) {
      const auto& batch = next->batch->batch();
      messages.reserve(static_cast<std::size_t>(batch.count));
      bool whole = for_each_message(batch, [&](received_message message) {
        messages.push_back(std::move(message));
        return true;
      });
      if (!whole) report_damage(batch.queue);
      polled = std::move(next);
      if (!messages.empty() && trace) trace(messages);
      if (!messages.empty()) break;
      settle_polled(true); // nothing in it was wanted
    }
    return messages;
  }

  result<done> commit() {
    settle_polled(true);
    return as_done(link.ask<offsets_committed>(commit_consumed{}));
  }

  result<done> seek(const seek_queue& where) {
    if (polled && polled->batch->batch().queue == where.queue) settle_polled(true);
    return as_done(link.ask<queue_sought>(where));
  }

  void close(bool consumed) {
    if (link.core()->has_forked() || std::exchange(closed, true)) return;
    settle_polled(consumed);
    shelf->close();
    link.close();
  }

  void wakeup() {
    if (!link.core()->has_forked()) shelf->wake();
  }

  consumer_link link;

private:
  /// What the last poll returned is consumed, or has not been.
  void settle_polled(bool consumed) {
    if (polled && !link.core()->has_forked()) polled->settle(consumed);
    polled.reset();
  }

  const std::function<void(std::span<const received_message>)> trace; // empty: nobody wants it
  std::shared_ptr<batch_shelf> shelf = std::make_shared<batch_shelf>();
  std::optional<polled_messages> polled;
  bool closed = false;
};

pull_consumer::pull_consumer(const client& client, consumer_config config)
    : inside_(std::make_unique<inside>(client.core(), std::move(config))) {}
pull_consumer::~pull_consumer() {
  if (inside_ && inside_->link.core()->cannot_be_stopped()) abandon(inside_);
}
pull_consumer::pull_consumer(pull_consumer&&) noexcept = default;
pull_consumer& pull_consumer::operator=(pull_consumer&& other) noexcept {
  pull_consumer former{std::move(other)};
  inside_.swap(former.inside_);
  return *this;
}

result<done> pull_consumer::subscribe(const std::string& topic, const std::string& expression,
                                      expression_type type) {
  return inside_->link.subscribe(topic, expression, type);
}

result<done> pull_consumer::assign(const std::vector<message_queue>& queues) {
  return inside_->assign(queues);
}

result<std::vector<received_message>> pull_consumer::poll(std::chrono::milliseconds timeout) {
  return inside_->poll(timeout);
}

void pull_consumer::wakeup() { inside_->wakeup(); }

result<done> pull_consumer::commit() { return inside_->commit(); }

result<done> pull_consumer::commit(const message_queue& queue, std::int64_t offset) {
  return as_done(inside_->link.ask<offsets_committed>(commit_position{queue, {offset}}));
}

result<done> pull_consumer::seek(const message_queue& queue, std::int64_t offset) {
  return inside_->seek({queue, seek_target::offset, {offset}});
}

result<done> pull_consumer::seek_to_begin(const message_queue& queue) {
  return inside_->seek({queue, seek_target::begin, {}});
}

result<done> pull_consumer::seek_to_end(const message_queue& queue) {
  return inside_->seek({queue, seek_target::end, {}});
}

result<std::int64_t> pull_consumer::committed(const message_queue& queue) {
  auto found = inside_->link.ask<found_offset>(get_committed{queue});
  if (!found) return found.error();
  return found->offset.value;
}

result<std::int64_t> pull_consumer::offset_for_time(const message_queue& queue,
                                                    std::int64_t timestamp) {
  auto found = inside_->link.ask<found_offset>(get_offset_for_time{queue, timestamp});
  if (!found) return found.error();
  return found->offset.value;
}

result<std::vector<message_queue>> pull_consumer::message_queues(const std::string& topic) {
  return inside_->link.message_queues(topic);
}

void pull_consumer::suspend() { inside_->link.suspend(true); }

void pull_consumer::resume() { inside_->link.suspend(false); }

std::vector<consumed_queue_state> pull_consumer::queues() const { return inside_->link.queues(); }

std::string pull_consumer::problem() const { return inside_->link.problem(); }

const std::string& pull_consumer::id() const { return inside_->link.id(); }

void pull_consumer::close() { inside_->close(true); }

} // namespace cafmq

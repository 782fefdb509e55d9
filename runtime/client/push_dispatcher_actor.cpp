#include "runtime/client/push_dispatcher_actor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <list>
#include <mutex>
#include <optional>
#include <utility>

#include "actors/client/consumer/batch_sizing.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/batch_messages.hpp"
#include "runtime/client/listener_calls_actor.hpp"
#include "runtime/client/listener_pool.hpp"

namespace cafmq::dispatching {

struct batch_arrived {};
struct report_outcomes {};
struct check_timeouts {};

} // namespace cafmq::dispatching

CAFMQ_LOCAL_MESSAGE(cafmq::dispatching::batch_arrived)
CAFMQ_LOCAL_MESSAGE(cafmq::dispatching::report_outcomes)
CAFMQ_LOCAL_MESSAGE(cafmq::dispatching::check_timeouts)

namespace cafmq::dispatching {

namespace {

/// Shared with the consumer, which takes back at once what is not begun when it loses a queue.
struct backlog {
  std::mutex mutex;
  work_line batches;
};

/// Claimed messages: those of one call, or a whole batch whose calls must follow each other.
struct job {
  shared_batch_ptr batch;
  batch_part part;
  std::chrono::steady_clock::time_point began{}; ///< in order only, where it sizes the batches
  std::vector<received_message> messages{};
  std::size_t next = 0;
};
using job_iterator = std::list<job>::iterator;

using inbox = typed_handle<void(batch_arrived), void(report_outcomes), void(check_timeouts)>;

bool is_success(const consumed_parts& result) {
  return result.failed.empty() && result.untried == no_offset;
}

struct state {
  static inline const char* name = "push_dispatcher";

  inbox::pointer self = nullptr;
  std::shared_ptr<backlog> waiting;
  std::int32_t call_size = 1;
  std::optional<listener_calls> calls;
  shared_batch_ptr current;           ///< the oldest batch with unclaimed messages
  std::optional<batch_reader> reader; ///< of `current`
  std::list<job> jobs;
  std::vector<std::pair<shared_batch_ptr, consumed_parts>> unreported;
  bool is_report_due = false;

  void dispatch() {
    while (calls->room() > 0 && find_batch())
      if (const auto part = current->claim(call_size); !part.empty()) begin(part);
    // While there is more to do, outcomes are collected: a report costs more than a call.
    if (!current) report();
    if (!unreported.empty() && !std::exchange(is_report_due, true))
      self->delayed_send(self, batch_sizing::worth_a_hop, report_outcomes{});
  }

  bool find_batch() {
    if (current && current->has_more()) return true;
    const std::lock_guard lock{waiting->mutex};
    current = waiting->batches.front();
    if (current) reader.emplace(current->batch());
    return current != nullptr;
  }

  void begin(const batch_part& part) {
    const auto one = jobs.insert(jobs.end(), {current, part});
    if (current->batch().in_order) one->began = self->clock().now();
    one->messages.reserve(static_cast<std::size_t>(part.count));
    const bool is_whole = reader->read(part.begin, part.end, [&](received_message message) {
      one->messages.push_back(std::move(message));
      return true;
    });
    if (!is_whole) report_damage(current->batch().queue);
    advance(one);
  }

  std::span<const received_message> next_call(const job& of) const {
    const auto rest = std::span{of.messages}.subspan(of.next);
    return rest.first(std::min(rest.size(), static_cast<std::size_t>(call_size)));
  }

  void advance(job_iterator one) {
    const auto& batch = one->batch->batch();
    if (next_call(*one).empty()) return finish(one, consume_status::success);
    if (batch.in_order && batch.wanted.revoked()) return finish(one, consume_status::not_begun);
    calls->call(next_call(*one), [this, one](const consume_outcome& outcome) {
      if (outcome.status == consume_status::success) {
        one->next += next_call(*one).size();
        advance(one);
      } else {
        finish(one, outcome);
      }
      dispatch();
    });
  }

  void finish(job_iterator one, const consume_outcome& outcome) {
    if (outcome.status != consume_status::success || !extend_last_report(*one))
      unreported.emplace_back(one->batch, result_of(*one, outcome));
    jobs.erase(one);
  }

  bool extend_last_report(const job& done) {
    if (unreported.empty()) return false;
    auto& [batch, result] = unreported.back();
    auto& part = result.parts.back();
    if (batch != done.batch || !is_success(result) || part.end != done.part.begin) return false;
    part.end = done.part.end;
    part.count += done.part.count;
    return true;
  }

  consumed_parts result_of(const job& done, const consume_outcome& outcome) const {
    const auto& batch = done.batch->batch();
    consumed_parts result{batch.delivery, {done.part}, {}, no_offset, {}, outcome.delay_level};
    if (batch.in_order) result.elapsed = self->clock().now() - done.began;
    if (outcome.status == consume_status::not_begun)
      result.untried = {next_call(done).front().queue_offset()};
    else
      for (const auto& message : next_call(done)) // none after a success
        result.failed.push_back({{message.queue_offset()}, done.part.begin});
    return result;
  }

  /// The consumer commits only what was reported, also of an unfinished batch in order.
  void abandon() {
    while (!jobs.empty())
      finish(jobs.begin(), consume_status::not_begun);
    report();
  }

  void report() {
    for (auto& [batch, result] : unreported)
      batch->tell(std::move(result));
    unreported.clear();
  }
};

inbox::behavior_type push_dispatcher(inbox::stateful_pointer<state> self,
                                     const std::shared_ptr<backlog>& waiting,
                                     const listener_calls::options& options,
                                     std::int32_t call_size) {
  make_safe(self);
  self->state.self = self;
  self->state.waiting = waiting;
  self->state.call_size = call_size;
  self->state.calls.emplace(self, options);
  self->set_down_handler([=](caf::down_msg& down) {
    self->state.abandon();
    self->quit(std::move(down.reason));
  });
  self->send(self, check_timeouts{});
  return {
    [=](batch_arrived) { self->state.dispatch(); },
    [=](report_outcomes) {
      self->state.is_report_due = false;
      self->state.report();
    },
    [=](check_timeouts timer) {
      self->state.calls->expire();
      self->delayed_send(self, listener_calls::check_interval, timer);
    },
  };
}

} // namespace

} // namespace cafmq::dispatching

namespace cafmq {

caf::actor spawn_push_dispatcher(caf::actor_system& system, consumer_parts& consumer,
                                 const any_listener& listener,
                                 const std::weak_ptr<message_trace>& trace) {
  const auto& config = consumer.config;
  const auto waiting = std::make_shared<dispatching::backlog>();
  const auto timeout = config.orderly ? std::chrono::milliseconds{0} : config.consume_timeout;
  const auto actor =
    system.spawn(dispatching::push_dispatcher, waiting,
                 listener_calls::options{listener, config.consume_thread_nums, timeout, trace},
                 config.consume_message_batch_max_size);
  consumer.listener = caf::actor_cast<listener_handle>(actor); // with `listen`, only monitored
  consumer.listen = [waiting, actor](shared_batch_ptr batch) {
    const std::lock_guard lock{waiting->mutex};
    waiting->batches.put(std::move(batch));
    caf::anon_send(actor, dispatching::batch_arrived{});
  };
  consumer.recall = [waiting](const message_queue& queue) {
    const std::lock_guard lock{waiting->mutex};
    return waiting->batches.recall(queue);
  };
  return caf::actor_cast<caf::actor>(actor);
}

} // namespace cafmq

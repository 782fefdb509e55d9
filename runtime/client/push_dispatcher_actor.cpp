#include "runtime/client/push_dispatcher_actor.hpp"

#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <list>
#include <mutex>
#include <optional>
#include <utility>

#include "actors/client/consumer/batch_sizing.hpp"
#include "actors/support/safe_actor.hpp"
#include "runtime/client/listener_calls_actor.hpp"
#include "runtime/client/listener_job.hpp"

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

struct job {
  shared_batch_ptr batch{};
  listener_job work{};
  std::chrono::steady_clock::time_point began{}; ///< in order only, where it sizes the batches
};
using job_iterator = std::list<job>::iterator;

using inbox = typed_handle<void(batch_arrived), void(report_outcomes), void(check_timeouts)>;

struct state {
  static inline const char* name = "push_dispatcher";

  inbox::pointer self = nullptr;
  std::shared_ptr<backlog> waiting;
  std::int32_t call_size = 1;
  std::optional<listener_calls> calls;
  shared_batch_ptr current;           ///< the oldest batch with unclaimed messages
  std::optional<batch_reader> reader; ///< of `current`
  std::list<job> jobs;
  std::list<job> spare; ///< ended jobs, whose memory is reused
  std::vector<std::pair<shared_batch_ptr, consumed_parts>> unreported;
  bool is_report_due = false;

  void dispatch() {
    while (calls->room() > 0 && find_batch())
      start_job();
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

  void start_job() {
    if (spare.empty()) spare.emplace_back();
    const auto one = spare.begin();
    if (!one->work.claim(*current, *reader, call_size)) return;
    jobs.splice(jobs.end(), spare, one);
    one->batch = current;
    if (current->batch().in_order) one->began = self->clock().now();
    advance(one);
  }

  void advance(job_iterator one) {
    const auto messages = one->work.next_call();
    if (messages.empty()) return finish(one);
    calls->call(messages, [this, one](const consume_outcome& outcome) {
      one->work.complete_call(outcome);
      advance(one);
      dispatch();
    });
  }

  void finish(job_iterator one) {
    while (unreported.empty() || !one->work.add_to(unreported.back().second))
      unreported.emplace_back(one->batch, consumed_parts{});
    if (one->batch->batch().in_order)
      unreported.back().second.elapsed = self->clock().now() - one->began;
    one->work.release();
    one->batch = nullptr;
    spare.splice(spare.begin(), jobs, one);
  }

  /// The consumer commits only what was reported, also of an unfinished batch in order.
  void abandon() {
    while (!jobs.empty()) {
      jobs.front().work.complete_call(consume_status::not_begun);
      finish(jobs.begin());
    }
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

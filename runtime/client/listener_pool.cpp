#include "runtime/client/listener_pool.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "actors/broker/protocol/job_messages.hpp"
#include "actors/client/consumer/batch_sizing.hpp"
#include "actors/support/log_redirection.hpp"
#include "actors/support/thread_name.hpp"
#include "runtime/client/listener_job.hpp"

namespace cafmq {

namespace {

using work_clock = std::chrono::steady_clock;

void report_exception(const char* text, std::span<const received_message> messages) {
  const auto& first = messages.front();
  const auto others = messages.size() - 1;
  log::error("listener-threw", "the listener threw an exception: ", text, "; ",
             log::one_message{first.msg_id(), first.trace_id()}, " at offset ",
             log::as{"offset", first.queue_offset()}, " of queue ",
             log::as{"queue", first.queue_id()}, " of topic ",
             log::as{"topic", first.queue_topic()}, " on broker ",
             log::as{"broker", first.broker()},
             others == 0 ? "" : " and " + std::to_string(others) + " after it",
             others == 0 ? " counts as failed" : " count as failed");
}

consume_outcome call(const listener_pool::listener& work,
                     std::span<const received_message> messages) {
  try {
    return work(messages);
  } catch (const std::exception& thrown) {
    report_exception(thrown.what(), messages);
  } catch (...) {
    report_exception("an exception that is not a std::exception", messages);
  }
  return consume_status::reconsume_later;
}

/// One listener's work on a shared batch, and what it has not told yet.
class share {
public:
  share(shared_batch& batch, const listener_pool::listener& work, std::atomic<std::int64_t>& pace,
        call_desk& mine)
      : batch_(batch), reader_(batch.batch()), work_(work), pace_(pace), desk_(mine) {
    desk_.give_up = [this] { give_up(); };
  }

  void consume(std::int32_t calls_of) {
    while (job_.claim(batch_, reader_, calls_of)) {
      if (!run_job()) {
        began_ = work_clock::now();
        continue;
      }
      collect();
      if (done_.untried != no_offset)
        tell();
      else if (!batch_.batch().in_order && --calls_until_look_ <= 0)
        look_at_the_clock();
    }
    tell();
  }

private:
  /// False: it was given up meanwhile.
  bool run_job() {
    const bool has_timeout = !batch_.batch().in_order;
    for (auto messages = job_.next_call(); !messages.empty(); messages = job_.next_call()) {
      if (has_timeout) desk_.call.begin();
      const auto outcome = call(work_, messages);
      if (has_timeout && !desk_.call.end()) return false;
      job_.complete_call(outcome);
    }
    return true;
  }

  /// In another thread, while this one is in a call that does not end.
  void give_up() {
    report_listener_timeout(job_.next_call().front());
    job_.complete_call(consume_status::reconsume_later);
    collect();
    tell();
  }

  void collect() {
    while (!job_.add_to(done_))
      tell();
    ++calls_since_;
  }

  void tell() {
    if (done_.parts.empty()) return;
    done_.elapsed = work_clock::now() - began_;
    batch_.tell(std::exchange(done_, {}));
    began_ = work_clock::now();
    calls_since_ = 0;
  }

  /// Reading the clock costs as much as a quick call, so it is read every tenth of the time that
  /// may pass until the next report.
  void look_at_the_clock() {
    constexpr std::int64_t calls_max = 64;
    auto elapsed = work_clock::now() - began_;
    auto each =
      std::max<std::int64_t>(elapsed.count() / std::max<std::int64_t>(calls_since_, 1), 1);
    pace_.store(each, std::memory_order_relaxed);
    calls_until_look_ =
      std::clamp<std::int64_t>(batch_sizing::worth_a_hop.count() / 10 / each, 1, calls_max);
    if (elapsed >= batch_sizing::worth_a_hop) tell();
  }

  shared_batch& batch_;
  batch_reader reader_;
  const listener_pool::listener& work_;
  std::atomic<std::int64_t>& pace_;
  call_desk& desk_;
  listener_job job_;
  consumed_parts done_;
  work_clock::time_point began_ = work_clock::now();
  std::int64_t calls_since_ = 0;
  std::int64_t calls_until_look_ = 1;
};

} // namespace

void consume(shared_batch& batch, const listener_pool::listener& work, std::int32_t calls_of,
             std::atomic<std::int64_t>& pace, call_desk& mine) {
  share{batch, work, pace, mine}.consume(calls_of);
}

listener_pool::listener_pool(options wanted, listener work)
    : options_{std::max(wanted.threads, 1), std::max(wanted.calls_of, 1), wanted.call_max,
               std::move(wanted.log)},
      work_(std::move(work)) {}

listener_pool::~listener_pool() {
  stop();
  for (auto& thread : threads_)
    thread.join();
}

void listener_pool::take(shared_batch_ptr batch) {
  std::lock_guard lock{mutex_};
  if (stopped_) return;
  line_.put(std::move(batch));
  call_for_help();
}

/// There is work. A thread begins at once when all are idle, or when the listener is known to be
/// slow. Else those at work will mostly come to it soon, and a lookout sees when they do not.
void listener_pool::call_for_help() {
  constexpr std::int64_t slow_call = 100'000; // nanoseconds; a thread wakes in a tenth of that
  bool at_once = idle_ == threads_.size() || pace_.load(std::memory_order_relaxed) > slow_call;
  if (!at_once && has_lookout_) return;
  if (idle_ > wanted_) {
    if (at_once) ++wanted_;
    news_.notify_one();
  } else if (threads_.size() < static_cast<std::size_t>(options_.threads) + stuck_) {
    desks_.push_back(std::make_unique<call_desk>());
    threads_.emplace_back([this, mine = desks_.back().get()] { run(*mine); });
  }
}

/// Waits until this thread is to work; false at the end.
bool listener_pool::await_work(std::unique_lock<std::mutex>& lock) {
  ++idle_;
  bool called = false;
  while (!stopped_ && !called) {
    if (wanted_ > 0) {
      --wanted_;
      called = line_.front() != nullptr;
    } else if (has_lookout_ || !line_.front()) {
      news_.wait(lock);
    } else {
      has_lookout_ = true;
      auto news = news_.wait_for(lock, patience);
      has_lookout_ = false;
      called = news == std::cv_status::timeout && line_.front();
    }
  }
  --idle_;
  return !stopped_;
}

void listener_pool::run(call_desk& mine) {
  name_this_thread("cafmq.listener");
  log::redirection lines{options_.log};
  std::unique_lock lock{mutex_};
  while (!stopped_) {
    auto batch = line_.front();
    if (!batch) {
      if (!await_work(lock)) return;
      continue;
    }
    if (line_.size() > 1 || batch->batch().count > options_.calls_of) call_for_help();
    lock.unlock();
    consume(*batch, work_, options_.calls_of, pace_, mine);
    batch = nullptr; // lets the block go before the consumer pulls the next one
    lock.lock();
    if (std::exchange(mine.is_stuck, false)) --stuck_;
  }
}

void listener_pool::look() {
  if (options_.call_max.count() <= 0) return;
  std::lock_guard lock{mutex_};
  const auto now = work_clock::now();
  for (const auto& one : desks_) {
    if (!one->call.look(now, options_.call_max, [&] { one->give_up(); })) continue;
    if (!std::exchange(one->is_stuck, true)) ++stuck_;
    if (line_.front()) call_for_help();
  }
}

std::vector<returned_part> listener_pool::recall(const message_queue& queue) {
  std::lock_guard lock{mutex_};
  return line_.recall(queue);
}

bool listener_pool::runs_this_thread() {
  std::lock_guard lock{mutex_};
  return std::ranges::count(threads_, std::this_thread::get_id(), &std::thread::get_id) > 0;
}

void listener_pool::stop() {
  {
    std::lock_guard lock{mutex_};
    stopped_ = true;
    line_.clear();
  }
  news_.notify_all();
}

} // namespace cafmq

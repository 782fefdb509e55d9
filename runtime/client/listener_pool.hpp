#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <thread>
#include <vector>

#include "actors/client/consumer/shared_batch.hpp"
#include "actors/support/log.hpp"
#include "messages/received_message.hpp"
#include "runtime/client/consume_outcome.hpp"
#include "runtime/client/watched_call.hpp"

namespace cafmq {

/// What a thread is at, for whoever gives up its call.
struct call_desk {
  watched_call call;
  std::function<void()> give_up{}; ///< tells that the messages of the call have failed
  bool is_stuck = false;           ///< was given up, and has not returned
};

/// Runs a program's listener over batches, in as many threads as may work at once. Each thread
/// takes the next messages for one call, so no message waits for longer than `patience` behind a
/// slow one while a thread is idle. As long as the listener is quick, few threads are woken.
class listener_pool {
public:
  /// Consumes up to `calls_of` messages; an exception says that it failed.
  using listener = std::function<consume_outcome(std::span<const received_message>)>;

  struct options {
    std::int32_t threads = 20;
    std::int32_t calls_of = 1;              ///< messages for one call of the listener
    std::chrono::milliseconds call_max{0};  ///< a longer one has failed; 0: none does
    std::shared_ptr<const log::sink> log{}; ///< where its threads log; null: as the process does
  };

  listener_pool(options wanted, listener work);
  /// As `stop`, and waits for listeners that are still at work.
  ~listener_pool();
  listener_pool(const listener_pool&) = delete;
  listener_pool& operator=(const listener_pool&) = delete;

  /// Leaves a batch; never blocks. The batch is told what became of it, by the threads that worked
  /// on it.
  void take(shared_batch_ptr batch);
  /// Gives up calls that take too long: their messages have failed, and other threads take over.
  /// Call it now and then.
  void look();
  /// Takes back what no listener has begun in a queue.
  std::vector<returned_part> recall(const message_queue& queue);
  /// No further call is begun; what waits is forgotten.
  void stop();
  bool runs_this_thread();

private:
  /// How long work waits for the threads that are busy before another one helps.
  static constexpr std::chrono::milliseconds patience{1};

  void run(call_desk& mine);
  bool await_work(std::unique_lock<std::mutex>& lock);
  void call_for_help();

  const options options_;
  const listener work_;
  std::atomic<std::int64_t> pace_{0}; ///< nanoseconds of a call, as last measured
  std::mutex mutex_;
  std::condition_variable news_;
  work_line line_;
  std::vector<std::unique_ptr<call_desk>> desks_; ///< one for each thread
  std::vector<std::thread> threads_;
  std::size_t stuck_ = 0; ///< threads whose calls were given up, and have not returned
  std::size_t idle_ = 0;
  std::size_t wanted_ = 0;   ///< idle threads that are to work at once
  bool has_lookout_ = false; ///< an idle thread will see whether work waits for too long
  bool stopped_ = false;
};

/// Works on a batch in calls of at most `calls_of` messages until nothing of it is left to claim,
/// and tells it what was done: at its end, and whenever that took a while. In order it ends at the
/// first failure, or when the batch is revoked. `pace`: learns the nanoseconds of a call.
void consume(shared_batch& batch, const listener_pool::listener& work, std::int32_t calls_of,
             std::atomic<std::int64_t>& pace, call_desk& mine);

} // namespace cafmq

#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <thread>

namespace cafmq {

/// A thread that checks every 10 ms whether an event loop waits for the disk. While disk jobs are
/// rare it sleeps: each job then sets an alarm, and cancels it when it ends.
class stall_watch {
public:
  stall_watch();
  ~stall_watch();
  stall_watch(const stall_watch&) = delete;
  stall_watch& operator=(const stall_watch&) = delete;

  /// `check` returns whether a loop has run a disk job since the last call.
  void start(std::function<bool()> check);
  void stop();
  /// Any thread calls it once `check` can see a new disk job. Cheap unless the thread sleeps.
  /// True: call `cancel_alarm` after the job.
  [[nodiscard]] bool set_alarm();
  void cancel_alarm();

private:
  void run(const std::function<bool()>& check);
  void set_timer(std::chrono::nanoseconds after) const;
  void await_timer() const;

  const int timer_; // a timerfd, because setting it wakes nobody
  std::atomic<bool> is_asleep_{true};
  std::mutex mutex_; // guards what follows, and the timer
  bool is_stopping_ = false;
  int open_alarms_ = 0;
  int recent_alarms_ = 0; // since `counted_from_`
  std::chrono::steady_clock::time_point counted_from_;
  std::thread thread_;
};

} // namespace cafmq

#include "runtime/system/stall_watch.hpp"

#include <chrono>
#include <pthread.h>
#include <utility>

namespace cafmq {

namespace {

/// A stall delays the sockets for one to two intervals.
constexpr std::chrono::milliseconds stall_check_interval{10};
/// So that occasional sends do not each pay for waking this thread.
constexpr int idle_checks_before_sleep = 100;

} // namespace

void stall_watch::start(std::function<bool()> check) {
  thread_ = std::thread{[this, call = std::move(check)] { run(call); }};
}

void stall_watch::stop() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock{mutex_};
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void stall_watch::wake() {
  if (!is_asleep_) return;
  {
    const std::lock_guard lock{mutex_};
    is_asleep_ = false;
  }
  changed_.notify_one();
}

void stall_watch::run(const std::function<bool()>& check) {
  pthread_setname_np(pthread_self(), "cafmq.stalls");
  std::unique_lock lock{mutex_};
  for (int idle_checks = idle_checks_before_sleep; !is_stopping_;) {
    // Set before the last check: a job is either seen by that check, or sees the flag.
    is_asleep_ = idle_checks >= idle_checks_before_sleep;
    if (check()) {
      is_asleep_ = false;
      idle_checks = 0;
    }
    if (is_asleep_) {
      changed_.wait(lock, [this] { return is_stopping_ || !is_asleep_; });
      idle_checks = 0;
    } else {
      changed_.wait_for(lock, stall_check_interval, [this] { return is_stopping_; });
      ++idle_checks;
    }
  }
}

} // namespace cafmq

#include "runtime/system/stall_watch.hpp"

#include <cerrno>
#include <cstdint>
#include <sys/timerfd.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "actors/support/thread_name.hpp"

namespace cafmq {

namespace {

/// A stall delays the sockets for one to two intervals.
constexpr std::chrono::milliseconds stall_check_interval{10};
/// In one interval. More would cost more than the checks do.
constexpr int alarms_max = 16;

} // namespace

stall_watch::stall_watch() : timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
  if (timer_ < 0) throw std::system_error{errno, std::generic_category(), "timerfd_create"};
}

stall_watch::~stall_watch() {
  stop();
  ::close(timer_);
}

void stall_watch::start(std::function<bool()> check) {
  thread_ = std::thread{[this, call = std::move(check)] { run(call); }};
}

void stall_watch::stop() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock{mutex_};
    is_stopping_ = true;
    is_asleep_ = false;
    set_timer(std::chrono::nanoseconds{1});
  }
  thread_.join();
}

bool stall_watch::set_alarm() {
  if (!is_asleep_) return false;
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{mutex_};
  if (!is_asleep_) return false;
  if (now - counted_from_ > stall_check_interval) {
    counted_from_ = now;
    recent_alarms_ = 0;
  }
  if (open_alarms_++ == 0) set_timer(stall_check_interval);
  if (++recent_alarms_ > alarms_max) is_asleep_ = false; // the alarm stays
  return true;
}

void stall_watch::cancel_alarm() {
  const std::lock_guard lock{mutex_};
  if (--open_alarms_ == 0 && is_asleep_) set_timer({});
}

/// Zero cancels it.
void stall_watch::set_timer(std::chrono::nanoseconds after) const {
  itimerspec time{};
  time.it_value.tv_nsec = after.count();
  ::timerfd_settime(timer_, 0, &time, nullptr);
}

void stall_watch::await_timer() const {
  std::uint64_t expirations = 0;
  while (::read(timer_, &expirations, sizeof expirations) < 0 && errno == EINTR) {
  }
}

void stall_watch::run(const std::function<bool()>& check) {
  name_this_thread("cafmq.stalls");
  for (;;) {
    await_timer();
    const std::lock_guard lock{mutex_};
    if (is_stopping_) return;
    // Set before the check: a job is either seen by that check, or sees the flag.
    is_asleep_ = true;
    if (!check() && open_alarms_ == 0) continue;
    is_asleep_ = false;
    set_timer(stall_check_interval);
  }
}

} // namespace cafmq

#include "runtime/system/event_loop.hpp"

#include <algorithm>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "actors/support/thread_priority.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/loop_clock.hpp"
#include "runtime/system/stall_watch.hpp"

namespace cafmq {

namespace {

/// Steps from actor to actor, after which the sockets have their turn.
constexpr int rounds_per_turn_max = 16;
/// A turn may be long only because its thread had no core.
constexpr std::chrono::nanoseconds deferred_time_per_turn_max = std::chrono::milliseconds{20};

thread_local event_loop* loop_of_thread = nullptr;
/// Set while the thread handles socket events. It looks for jobs afterwards, and needs no wake-up.
thread_local const event_loop* loop_being_polled = nullptr;

int open_eventfd() {
  const int fd = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (fd < 0) throw std::system_error{errno, std::generic_category(), "cannot start an I/O thread"};
  return fd;
}

} // namespace

event_loop::wake_event::wake_event(event_loop& loop) : event_handler(loop, open_eventfd()) {
  activate();
}

void event_loop::wake_event::signal() const { static_cast<void>(::eventfd_write(fd(), 1)); }

void event_loop::wake_event::handle_event(caf::io::network::operation) {
  eventfd_t signals = 0;
  static_cast<void>(::eventfd_read(fd(), &signals));
}

/// A handler closes its descriptor.
event_loop::timer_event::timer_event(event_loop& loop, loop_clock& clock)
    : event_handler(loop, ::fcntl(clock.descriptor(), F_DUPFD_CLOEXEC, 0)), clock_(clock) {
  activate();
}

void event_loop::timer_event::handle_event(caf::io::network::operation) { clock_.fire_due(); }

event_loop::event_loop(caf::actor_system& actors, stall_watch& watch, std::string name,
                       busy_poll polling)
    : default_multiplexer(&actors), watch_(watch), name_(std::move(name)), busy_poll_(polling) {
  // CAF takes the constructing thread for the loop's, and would let it run `dispatch` itself.
  thread_id(std::thread::id{});
}

event_loop* event_loop::current() { return loop_of_thread; }

void event_loop::exec_later(caf::resumable* actor) { schedule({actor, false}); }

void event_loop::schedule(job next) {
  // CAF also passes the ordinary actors that one of this loop wakes.
  const auto kind = next.actor->subtype();
  if (kind != caf::resumable::io_actor && kind != caf::resumable::function_object)
    return system().scheduler().enqueue(next.actor);
  {
    const std::lock_guard lock{mutex_};
    ready_.push_back(next);
    if (!std::exchange(is_sleeping_, false) || loop_being_polled == this) return;
  }
  wake_.signal();
}

void event_loop::run() {
  work();
  std::unique_lock lock{mutex_};
  auto spares = std::exchange(spare_threads_, {});
  lock.unlock();
  for (auto& thread : spares)
    thread.join();
}

/// The life of each of the loop's threads.
void event_loop::work() {
  // Spare threads take turns with the first, so profiles must add them up under one name.
  pthread_setname_np(pthread_self(), name_.c_str());
  loop_of_thread = this;
  while (await_vacancy())
    serve();
  loop_of_thread = nullptr;
}

/// Takes the loop. False: it has ended.
bool event_loop::await_vacancy() {
  std::unique_lock lock{mutex_};
  vacated_.wait(lock, [this] { return is_vacant_ || has_ended_; });
  is_vacant_ = false;
  return !has_ended_;
}

/// Until the loop ends, or this thread loses it.
void event_loop::serve() {
  for (;;) {
    if (has_low_priority_) lower_thread_priority();
    for (int round = 0; round < rounds_per_turn_max && has_jobs(); ++round)
      if (!run_round()) return;
    if (!run_deferred()) return;
    for (const auto& write : std::exchange(writes_, {}))
      write();
    handle_internal_events();
    // Only our own handlers are left when the supervisor has closed CAF's pipe.
    if (num_socket_handlers() == (timers_ ? 2 : 1)) break;
    poll_sockets();
  }
  const std::lock_guard lock{mutex_};
  has_ended_ = true;
  vacated_.notify_all();
}

bool event_loop::has_jobs() {
  const std::lock_guard lock{mutex_};
  is_sleeping_ = false;
  return !ready_.empty();
}

/// Runs the jobs that are ready now. False: this thread has lost the loop.
bool event_loop::run_round() {
  std::unique_lock lock{mutex_};
  auto count = ready_.size();
  lock.unlock();
  for (; count > 0; --count)
    if (!run_next()) return false;
  handle_internal_events();
  return true;
}

void event_loop::run_ready_actors() {
  std::unique_lock lock{mutex_};
  for (auto count = ready_.size(); count > 0 && !ready_.front().uses_disk; --count) {
    lock.unlock();
    run_next();
    lock.lock();
  }
}

/// False: this thread has lost the loop.
bool event_loop::run_deferred() {
  if (deferred_.empty()) return true;
  auto now = std::chrono::steady_clock::now();
  const auto other_work = now - std::exchange(deferred_since_, std::nullopt).value_or(now);
  const auto end = now + std::min(other_work / 4, deferred_time_per_turn_max);
  do {
    const auto action = std::move(deferred_.front());
    deferred_.pop_front();
    action();
    if (!run_round()) return false;
    now = std::chrono::steady_clock::now();
  } while (!deferred_.empty() && now < end);
  if (!deferred_.empty()) deferred_since_ = now;
  return true;
}

/// False: this thread has lost the loop, and must touch none of its sockets.
bool event_loop::run_next() {
  std::unique_lock lock{mutex_};
  const auto next = ready_.front();
  ready_.pop_front();
  if (!next.uses_disk) {
    lock.unlock();
    run_job(next);
    return true;
  }
  if (stalled_jobs_ == stalled_jobs_max) {
    postponed_.push_back(next);
    return true;
  }
  const auto number = ++disk_jobs_;
  is_in_disk_job_ = true;
  lock.unlock();
  const bool has_alarm = watch_.set_alarm();
  run_job(next);
  if (has_alarm) watch_.cancel_alarm();
  lock.lock();
  if (disk_jobs_ == number && std::exchange(is_in_disk_job_, false)) return true;
  --stalled_jobs_;
  const auto postponed = std::exchange(postponed_, {});
  lock.unlock();
  for (const auto waiting : postponed)
    schedule(waiting);
  return false;
}

void event_loop::run_job(job next) {
  if (next.actor->resume(this, messages_per_turn_max) == caf::resumable::resume_later)
    schedule(next);
  else
    caf::intrusive_ptr_release(next.actor);
}

/// False: nothing has happened.
bool event_loop::poll_busily() {
  const auto end = std::chrono::steady_clock::now() + busy_poll_.limit();
  while (std::chrono::steady_clock::now() < end) {
    if (poll_once(false) || has_jobs()) return true;
    std::this_thread::yield(); // the peer may be on this core
  }
  return false;
}

void event_loop::poll_sockets() {
  client_budget_.begin_turn();
  if (expects_response_ && !has_jobs() && expects_response_.exchange(false)
      && busy_poll_.is_due()) {
    const bool has_arrived = poll_busily();
    busy_poll_.record(has_arrived);
    if (has_arrived) return;
  }
  std::unique_lock lock{mutex_};
  const bool may_sleep = is_sleeping_ = ready_.empty() && deferred_.empty();
  lock.unlock();
  loop_being_polled = this;
  poll_once(may_sleep);
  loop_being_polled = nullptr;
}

bool event_loop::relieve_stall() {
  const std::lock_guard lock{mutex_};
  const bool is_new = std::exchange(checked_disk_jobs_, disk_jobs_) != disk_jobs_;
  if (is_new || !is_in_disk_job_) return is_new;
  // Of all threads, one has the loop and `stalled_jobs_` have lost it. Any other is free.
  if (spare_threads_.size() == stalled_jobs_) {
    try {
      spare_threads_.emplace_back([this] { run_as_system_thread(system(), [this] { work(); }); });
    } catch (const std::system_error&) {
      return true; // the process may start no thread now; the next check tries again
    }
  }
  is_in_disk_job_ = false;
  ++stalled_jobs_;
  is_vacant_ = true;
  vacated_.notify_one();
  return true;
}

bool event_loop::discard_jobs() {
  std::unique_lock lock{mutex_};
  const auto left = std::exchange(ready_, {});
  lock.unlock();
  for (const auto one : left)
    caf::intrusive_ptr_release(one.actor);
  return !left.empty();
}

} // namespace cafmq

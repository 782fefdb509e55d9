#include "runtime/system/loop_clock.hpp"

#include <algorithm>
#include <caf/policy/work_sharing.hpp>
#include <caf/scheduler/coordinator.hpp>
#include <cerrno>
#include <chrono>
#include <sys/timerfd.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

// NOLINTBEGIN(bugprone-parent-virtual-call): the direct base would pass the calls to its thread

namespace cafmq {

namespace {

class loop_scheduler : public caf::scheduler::coordinator<caf::policy::work_sharing> {
public:
  using coordinator::coordinator;

protected:
  caf::detail::thread_safe_actor_clock& clock() noexcept override { return timers_; }

  void stop() override {
    coordinator::stop();
    timers_.cancel_all();
  }

private:
  loop_clock timers_;
};

} // namespace

loop_clock::loop_clock() : timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {
  if (timer_ < 0) throw std::system_error{errno, std::generic_category(), "cannot create a timer"};
}

loop_clock::~loop_clock() {
  loop_clock::cancel_all();
  ::close(timer_);
}

void loop_clock::arm() {
  if (schedule_.empty() || schedule_.begin()->first >= armed_for_) return;
  armed_for_ = schedule_.begin()->first;
  const auto time = now();
  constexpr std::int64_t per_second = 1'000'000'000;
  const std::int64_t left = // 0 would cancel the timer
    armed_for_ > time ? std::chrono::nanoseconds{armed_for_ - time}.count() : 1;
  const itimerspec setting{{}, {left / per_second, left % per_second}};
  ::timerfd_settime(timer_, 0, &setting, nullptr);
}

/// Sending, and releasing an actor, may call the clock. So both happen without the lock.
void loop_clock::fire_due() {
  std::vector<unique_delayed_event_ptr> due;
  {
    const std::lock_guard lock{mutex_};
    std::uint64_t expirations = 0;
    [[maybe_unused]] const auto read = ::read(timer_, &expirations, sizeof expirations);
    for (const auto time = now(); !schedule_.empty() && schedule_.begin()->first <= time;) {
      due.push_back(std::move(schedule_.extract(schedule_.begin()).mapped()));
      if (due.back()->backlink != actor_lookup_.end()) actor_lookup_.erase(due.back()->backlink);
    }
    armed_for_ = time_point::max();
    arm();
  }
  for (const auto& one : due)
    ship(*one);
}

void loop_clock::set_ordinary_timeout(time_point due, caf::abstract_actor* self,
                                      caf::atom_value type, std::uint64_t id) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::set_ordinary_timeout(due, self, type, id);
  arm();
}

void loop_clock::set_request_timeout(time_point due, caf::abstract_actor* self,
                                     caf::message_id id) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::set_request_timeout(due, self, id);
  arm();
}

void loop_clock::set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                                   std::uint64_t id) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::set_multi_timeout(due, self, type, id);
  arm();
}

void loop_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::cancel_ordinary_timeout(self, type);
}

void loop_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::cancel_request_timeout(self, id);
}

void loop_clock::cancel_timeouts(caf::abstract_actor* self) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::cancel_timeouts(self);
}

void loop_clock::schedule_message(time_point due, caf::strong_actor_ptr receiver,
                                  caf::mailbox_element_ptr content) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::schedule_message(due, std::move(receiver), std::move(content));
  arm();
}

void loop_clock::schedule_message(time_point due, caf::group target, caf::strong_actor_ptr sender,
                                  caf::message content) {
  const std::lock_guard lock{mutex_};
  simple_actor_clock::schedule_message(due, std::move(target), std::move(sender),
                                       std::move(content));
  arm();
}

void loop_clock::cancel_all() {
  schedule_map dropped; // outlives the lock
  const std::lock_guard lock{mutex_};
  actor_lookup_.clear();
  dropped.swap(schedule_);
}

void load_loop_clock(caf::actor_system_config& config) {
  config.module_factories.emplace_back([](caf::actor_system& system) -> caf::actor_system::module* {
    return new loop_scheduler{system}; // CAF owns its modules
  });
}

} // namespace cafmq

// NOLINTEND(bugprone-parent-virtual-call)

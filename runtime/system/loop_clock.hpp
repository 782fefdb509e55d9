#pragma once

#include <caf/actor_system_config.hpp>
#include <caf/detail/thread_safe_actor_clock.hpp>
#include <mutex>

namespace cafmq {

/// The timers of a node's actors, on a timerfd that an event loop polls. CAF's clock has a thread,
/// which wakes once to note a timer and once to fire it, and then wakes the receiver's thread.
///
/// CAF's scheduler demands this base class. Only the schedule of its own base is used.
class loop_clock : public caf::detail::thread_safe_actor_clock {
public:
  loop_clock();
  ~loop_clock() override;

  /// Readable when `fire_due` has work.
  int descriptor() const { return timer_; }
  void fire_due();

  void set_ordinary_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                            std::uint64_t id) override;
  void set_request_timeout(time_point due, caf::abstract_actor* self, caf::message_id id) override;
  void set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                         std::uint64_t id) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void schedule_message(time_point due, caf::strong_actor_ptr receiver,
                        caf::mailbox_element_ptr content) override;
  void schedule_message(time_point due, caf::group target, caf::strong_actor_ptr sender,
                        caf::message content) override;
  void cancel_all() override;

private:
  void arm();

  const int timer_;
  std::mutex mutex_; // guards the schedule, and what follows
  time_point armed_for_ = time_point::max();
};

/// Gives the system a work-sharing scheduler whose clock is a `loop_clock`.
void load_loop_clock(caf::actor_system_config& config);

} // namespace cafmq

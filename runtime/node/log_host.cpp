#include "runtime/node/log_host.hpp"

#include <caf/io/middleman.hpp>
#include <caf/logger.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <limits>

#include "actors/support/thread_name.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

log_host::log_host(caf::actor_system& system, bool may_visit,
                   std::chrono::milliseconds quick_flush_max)
    : sockets_(system.middleman().backend()), may_visit_(may_visit),
      quick_flush_max_(quick_flush_max), visited_(*disk_home_of(sockets_)) {
  system_ = &system;
  thread_ = std::thread{[this] { run(); }};
}

void log_host::end() {
  if (!thread_.joinable()) return;
  stopping_ = true;
  ++news_;
  news_.notify_one();
  thread_.join();
}

void log_host::exec_later(caf::resumable* log) {
  // CAF also passes the actors that the log wakes. They would displace each other in `next_`, and
  // never run again.
  if (log->subtype() != caf::resumable::io_actor) return system_->scheduler().enqueue(log);
  const bool is_for_sockets =
    sync_result_comes_.exchange(false) || event_loop::current() == &sockets_;
  const bool is_visit = may_visit_ && is_for_sockets && !file_work_comes_ && was_quick_
                        && flush_time() <= quick_flush_max_;
  if (is_visit) return visited_.exec_later(log);
  next_ = log;
  ++news_;
  news_.notify_one();
}

void log_host::flush_begins() { flush_begun_ = clock::now().time_since_epoch().count(); }

void log_host::flush_ends() {
  was_quick_ = flush_time() <= quick_flush_max_;
  flush_begun_ = 0;
}

void log_host::expect_replica() {
  if (auto* loop = dynamic_cast<event_loop*>(&sockets_)) loop->expect_response();
}

log_host::clock::duration log_host::flush_time() const {
  const auto begun = flush_begun_.load();
  return begun == 0 ? clock::duration{0} : clock::now().time_since_epoch() - clock::duration{begun};
}

void log_host::run() {
  name_this_thread("cafmq.log");
  const visit here;
  caf::logger::set_current_actor_system(system_);
  for (auto seen = news_.load();; news_.wait(seen)) {
    seen = news_;
    auto* log = next_.exchange(nullptr);
    if (log == nullptr) {
      if (stopping_) return;
      continue;
    }
    file_work_comes_ = false;
    while (log->resume(this, std::numeric_limits<std::size_t>::max())
           == caf::resumable::resume_later)
      ;
    caf::intrusive_ptr_release(log);
  }
}

} // namespace cafmq

#include "runtime/system/socket_host.hpp"

#include <caf/io/middleman.hpp>
#include <thread>
#include <utility>

namespace cafmq {

namespace {

/// Then the sockets have their turn.
constexpr int steps_max = 16;

} // namespace

socket_host::socket_host(caf::actor_system& system)
    : execution_unit(&system), sockets_(system.middleman().backend()) {}

void socket_host::exec_later(caf::resumable* actor) {
  if (std::this_thread::get_id() != sockets_.thread_id() || actor->subtype() != io_actor)
    return sockets_.exec_later(actor);
  ready_.push_back(actor);
  if (!std::exchange(is_expected_, true)) sockets_.exec_later(this);
}

caf::resumable::resume_result socket_host::resume(caf::execution_unit*, std::size_t messages_max) {
  for (int step = 0; step < steps_max && !ready_.empty(); ++step) {
    running_.swap(ready_);
    for (auto* actor : running_) {
      if (actor->resume(this, messages_max) == resume_later)
        ready_.push_back(actor);
      else
        caf::intrusive_ptr_release(actor);
    }
    running_.clear();
  }
  is_expected_ = !ready_.empty();
  return is_expected_ ? resume_later : awaiting_message;
}

} // namespace cafmq

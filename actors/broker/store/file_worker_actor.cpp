#include "actors/broker/store/file_worker_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

struct file_worker_state {
  static inline const char* name = "file_worker";
};

file_worker_handle::behavior_type
file_worker_actor(file_worker_handle::stateful_pointer<file_worker_state> self) {
  make_safe(self);
  return {[](const posted_task& task) { task.run(); },
          [](const run_job& request) {
            request.job();
            return run_job{};
          }};
}

} // namespace

file_worker_handle spawn_file_worker(caf::actor_system& system, placement where) {
  return where == placement::own_thread ? system.spawn<caf::detached>(file_worker_actor)
                                        : system.spawn(file_worker_actor);
}

} // namespace cafmq

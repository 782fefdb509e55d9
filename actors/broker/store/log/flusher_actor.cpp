#include "actors/broker/store/log/flusher_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/broker/store/message_store.hpp"
#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

struct flusher_state {
  static inline const char* name = "flusher";
};

struct checkpointer_state {
  static inline const char* name = "checkpointer";
};

template <class State>
flusher_handle::behavior_type flusher_actor(flusher_handle::stateful_pointer<State> self) {
  make_safe(self);
  return {
    [](const sync_files& request) -> caf::result<files_synced> {
      if (auto synced = sync(*request.job); !synced) return synced.error();
      return files_synced{request.job->is_log_only};
    },
  };
}

template <class State>
flusher_handle spawn_flusher_as(caf::actor_system& system, placement where) {
  return where == placement::own_thread ? system.spawn<caf::detached>(flusher_actor<State>)
                                        : system.spawn(flusher_actor<State>);
}

} // namespace

flusher_handle spawn_flusher(caf::actor_system& system, placement where) {
  return spawn_flusher_as<flusher_state>(system, where);
}

flusher_handle spawn_checkpointer(caf::actor_system& system, placement where) {
  return spawn_flusher_as<checkpointer_state>(system, where);
}

} // namespace cafmq

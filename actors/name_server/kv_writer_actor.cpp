#include "actors/name_server/kv_writer_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cassert>
#include <utility>

#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

struct kv_writer_state {
  static inline const char* name = "kv_writer";

  kv_storage storage;
};

kv_writer_handle::behavior_type kv_writer(kv_writer_handle::stateful_pointer<kv_writer_state> self,
                                          kv_storage start) {
  make_safe(self);
  self->state.storage = std::move(start);
  return {[=](const change_kv_config& change) -> caf::result<name_server_changed> {
    auto& storage = self->state.storage;
    if (storage.table.find(change.space, change.key) == change.value) return name_server_changed{};
    auto changed = storage.table;
    if (auto problem = changed.apply(change)) return problem;
    if (auto saved = storage.save(changed.text()); !saved) return saved.error();
    storage.table = std::move(changed);
    return name_server_changed{};
  }};
}

} // namespace

kv_writer_handle spawn_kv_writer(caf::actor_system& system, kv_storage storage) {
  assert(storage.save);
  return system.spawn<caf::detached>(kv_writer, std::move(storage));
}

} // namespace cafmq

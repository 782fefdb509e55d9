#include "actors/broker/dispatch/light_groups_actor.hpp"

#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/request_checks.hpp"
#include "actors/broker/protocol/light_messages.hpp"
#include "actors/rules/light_rules.hpp"

namespace cafmq::front_door {

bool is_light_group(const state& broker, const group_name& group) {
  return broker.config.store.enable_lmq && is_light_name(group.value)
         && settings_of(broker, group) == nullptr;
}

caf::result<offsets_committed> commit_light_group(pointer self, const commit_offsets& request) {
  const auto& broker = self->state;
  for (const auto& one : request.positions)
    if (auto refused = check_queue(broker.config, open_topic(broker, one.queue.topic),
                                   one.queue.topic, one.queue.id))
      return refused;
  const auto limit = static_cast<std::size_t>(broker.config.store.max_lmq_consume_queue_num);
  return self->delegate(caf::actor_cast<light_offsets_handle>(broker.parts.metadata_store),
                        save_light_offsets{{request.group, request.positions}, limit});
}

} // namespace cafmq::front_door

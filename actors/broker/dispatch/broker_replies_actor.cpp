#include "actors/broker/dispatch/broker_replies_actor.hpp"

#include <string>
#include <vector>

#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::front_door {

void pass_replies(pointer self, const send_batch& batch) {
  const auto& broker = self->state;
  for_each_record(batch.drafts.span(), [&](const record_view& record) {
    const auto of = [&](std::string_view name) {
      return std::string{find_property(record.properties, name)};
    };
    std::vector<std::uint8_t> bytes;
    encode_copy(bytes, record, record.topic, record.properties);
    const take_reply letter{
      {of(property::reply_to_client)}, {broker.config.broker_name}, byte_block{std::move(bytes)}};
    const auto& groups = broker.groups->entries;
    if (const group_name named{of(property::reply_to_group)}; !named.value.empty()) {
      const auto group = groups.find(named);
      if (group == groups.end() || !group->second.producers)
        return log::debug("reply-late", "the recipient of the reply is no longer connected");
      return self->send(group->second.producers, letter);
    }
    // RocketMQ's clients do not say in which group they are.
    for (const auto& name : broker.groups->memberships.groups_of(letter.client))
      if (const auto group = groups.find(name); group != groups.end() && group->second.producers)
        self->send(group->second.producers, letter);
  });
}

} // namespace cafmq::front_door

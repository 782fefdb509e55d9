#pragma once

#include <string>

#include "messages/topic.hpp"

namespace cafmq {

/// In a registration only: the topic's own permission, where the broker's restricts it.
inline constexpr const char* own_permission_attribute = "cafmq.ownPerm";

/// A topic as the routes show it.
inline topic_config with_broker_permission(topic_config topic, std::int32_t broker_permission) {
  const auto allowed = topic.perm & (broker_permission | permission::inherit);
  if (allowed != topic.perm)
    topic.attributes[own_permission_attribute] = std::to_string(topic.perm);
  topic.perm = allowed;
  return topic;
}

/// The reverse, for a new broker that adopts the topic from a name server.
inline topic_config without_broker_permission(topic_config topic) {
  if (const auto own = topic.attributes.extract(own_permission_attribute);
      !own.empty() && own.mapped().size() == 1)
    topic.perm = own.mapped().front() - '0';
  return topic;
}

} // namespace cafmq

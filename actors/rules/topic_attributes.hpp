#pragma once

#include "messages/topic.hpp"

namespace cafmq {

/// An update changes the attributes that it names, and no others.
inline void merge_attributes(topic_config& topic, const attribute_changes& changes) {
  for (const auto& [name, value] : changes)
    if (value)
      topic.attributes[name] = *value;
    else
      topic.attributes.erase(name);
}

} // namespace cafmq

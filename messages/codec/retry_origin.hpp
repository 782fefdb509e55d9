#pragma once

#include <string_view>

#include "messages/message.hpp"
#include "messages/names.hpp"

namespace cafmq {

/// Whether RETRY_TOPIC tells where a message of this topic was first sent. In other topics it is
/// only what a producer has passed on, and must not decide anything.
inline bool has_trusted_origin(std::string_view topic) {
  return topic.starts_with(retry_topic_prefix) || topic.starts_with(dead_letter_topic_prefix);
}

} // namespace cafmq

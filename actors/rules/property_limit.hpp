#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "messages/codec/properties.hpp"
#include "messages/errors.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"

namespace cafmq {

/// The rest of a record's block is for what transactions, delays, retries, drains and pops add.
inline constexpr std::size_t sent_properties_bytes_max = std::size_t{31} * 1024;

/// Clients also send retries and dead letters, which have used some of that room.
/// Error: message_illegal.
inline caf::error check_sent_properties(std::string_view topic, std::size_t bytes) {
  if (bytes <= sent_properties_bytes_max) return {};
  const auto limit =
    topic.starts_with(retry_topic_prefix) || topic.starts_with(dead_letter_topic_prefix)
      ? properties_bytes_max
      : sent_properties_bytes_max;
  if (bytes <= limit) return {};
  return make_error(error_reason::properties_too_large,
                    "the properties of a message for " + std::string{topic} + " take "
                      + std::to_string(bytes) + " bytes; the limit is " + std::to_string(limit));
}

} // namespace cafmq

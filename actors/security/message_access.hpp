#pragma once

#include <string_view>

#include "actors/security/principal.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/popping.hpp"

// Who may read a message is decided by the topic that it was sent to, wherever it is stored.

namespace cafmq::gateway {

/// The broker's own topics, and the trace topic. No wildcard policy lets a user consume them.
bool is_internal_topic(const topic_name& topic);
/// Internal, retry and dead-letter topics, and light queues: each of their messages needs
/// `may_read`.
bool mixes_topics(const topic_name& topic);

/// What decides who may read a message.
struct message_origin {
  std::string_view stored_in;
  std::string_view real_topic{};  ///< the property REAL_TOPIC
  std::string_view retry_topic{}; ///< the property RETRY_TOPIC
  std::string_view body{};        ///< not compressed; it counts only in the trace topic
};

bool may_read(const principal& who, const message_origin& message);
bool may_read(const principal& who, const record_view& record);

found_messages readable_part(const principal& who, const found_messages& found);
/// The other messages stay unacknowledged, so a member with the permission can still get them.
popped_messages readable_part(const principal& who, popped_messages popped);
/// A pull skips the other messages of an internal topic. Retries and dead letters would be lost
/// that way, so it ends before the first one. Error: no_permission, if it begins there.
caf::expected<pulled_messages> readable_part(const principal& who, const topic_name& topic,
                                             pulled_messages pulled);

} // namespace cafmq::gateway

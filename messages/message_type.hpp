#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "messages/topic.hpp"

namespace cafmq {

/// What kind of messages a topic takes (RocketMQ: TopicMessageType.java). A topic without the
/// attribute takes all.
enum class message_type : std::uint8_t { any, normal, fifo, delay, transaction, priority, lite };

/// Of topics, as RocketMQ calls it.
inline constexpr const char* message_type_attribute = "message.type";

/// As people and RocketMQ write it, in small or capital letters: normal, fifo, delay, transaction,
/// priority, lite; mixed is any. nullopt: there is no such type.
std::optional<message_type> parse_message_type(std::string_view text);
/// `FIFO`, as an attribute has it.
std::string_view name_of(message_type type);

message_type type_of(const topic_config& topic);
/// Of a message, by its properties. `half`: its transaction has not ended.
message_type type_of(std::string_view properties, bool half);

} // namespace cafmq

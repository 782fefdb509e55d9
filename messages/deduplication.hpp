#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "messages/topic.hpp"

namespace cafmq {

/// For how long a topic stores only one message with the same deduplication key.
inline constexpr const char* deduplication_attribute = "deduplication.window";

/// Consumed messages stay this long by default, so a window needs no more disk space.
inline constexpr std::chrono::hours deduplication_window_max{72};

/// Reads a whole number with the unit s, m, h or d. nullopt: the text is not that, or is not
/// between 1 s and the maximum.
std::optional<std::chrono::seconds> parse_deduplication_window(std::string_view text);

/// In the largest unit that is exact: 90m.
std::string deduplication_window_text(std::chrono::seconds window);

/// 0: the topic does not deduplicate.
std::chrono::seconds deduplication_window_of(const topic_config& topic);

/// Of a message with these properties. Empty: it has neither that property nor an id.
std::string_view deduplication_key_in(std::string_view properties);

} // namespace cafmq

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cafmq {

/// A point in time as people and RocketMQ's tools write it, as milliseconds since 1970 in UTC:
/// milliseconds themselves; `yyyyMMddHHmmss`, local time; `2026-11-25[T15:04[:05[.678]]]`, local
/// time, or with `Z` or `+01:00` behind it. nullopt: none of these.
std::optional<std::int64_t> parse_time(std::string_view text);

/// `2026-11-25T15:04:05.678Z`, for programs.
std::string utc_text(std::int64_t time_ms);

/// Since when something is so that began `ago_ms` before `now_ms`: `since 12:03 (4 min)`, local
/// time, with the date when that is not today's.
std::string since_text(std::int64_t ago_ms, std::int64_t now_ms);

} // namespace cafmq

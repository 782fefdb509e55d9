#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Permission bits of a topic or broker (RocketMQ: PermName.java).
namespace permission {
inline constexpr std::int32_t inherit = 1;
inline constexpr std::int32_t write = 2;
inline constexpr std::int32_t read = 4;
inline constexpr std::int32_t read_write = read | write;
} // namespace permission

/// The topic whose presence allows a topic to be created by sending to it (RocketMQ:
/// TopicValidator.java).
inline constexpr const char* auto_create_topic_key = "TBW102";

/// A topic as one broker keeps it (RocketMQ: TopicConfig.java).
struct topic_config {
  topic_name topic;
  std::int32_t read_queues = 4;  ///< queues 0..n-1 may be consumed
  std::int32_t write_queues = 4; ///< queues 0..n-1 may be sent to
  std::int32_t perm = permission::read_write;
  std::int32_t sys_flag = 0;
  bool order = false;
  std::map<std::string, std::string> attributes;
  wall_time_ms created =
    0; ///< when this broker made it; tells it from an earlier topic of its name

  bool operator==(const topic_config&) const = default;
  bool readable() const { return (perm & permission::read) != 0; }
  bool writable() const { return (perm & permission::write) != 0; }
};
CAFMQ_WIRE(topic_config)

/// Attributes to set, and without a value to remove. Those that are not named stay.
using attribute_changes = std::map<std::string, std::optional<std::string>>;

/// The change that sets `value`, or removes the attribute if that is empty.
inline std::optional<std::string> set_or_removed(std::string value) {
  return value.empty() ? std::nullopt : std::optional{std::move(value)};
}

/// The version of a broker's topic table: a name server replaces what it knows when it differs
/// (RocketMQ: DataVersion.java).
struct data_version {
  std::int64_t counter = 0;
  wall_time_ms timestamp = 0;

  bool operator==(const data_version&) const = default;
};
CAFMQ_WIRE(data_version)

} // namespace cafmq

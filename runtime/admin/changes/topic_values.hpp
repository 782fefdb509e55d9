#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "messages/topic_size_limit.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/format/json_line.hpp"

// The settings of a topic, as people type and read them.

namespace cafmq {

inline constexpr std::int32_t typed_queues_max = 65'536;

/// An empty text is not named.
struct typed_topic_settings {
  std::optional<std::int32_t> queues{};
  std::optional<std::int32_t> read_queues{};
  std::optional<std::int32_t> write_queues{};
  std::string permission{};
  std::string type{};
  std::string retention{};
  std::string size_limit{};
  std::string at_limit{};
  std::string deduplicate{};
  bool order = false;
};

/// Failure: invalid_parameter, whose sentence begins with the name of the option.
result<topic_alteration> parse_topic_settings(const typed_topic_settings& typed);

/// The options that make this change, each after a blank.
std::string options_for(const topic_alteration& change);

/// Each setting with its name, in the same order for all topics.
named_values values_of(const topic_config& config);

std::string permission_text(std::int32_t perm);
/// "all", or "only fifo".
std::string taken_messages(const topic_config& config);
std::string retention_shown(const topic_config& config);
std::string size_limit_shown(const topic_config& config);
std::string window_shown(const topic_config& config);

void add_size_limit(json_line& line, const size_limit& limit);
json_line config_line(const broker_name& broker, const topic_config& config);

} // namespace cafmq

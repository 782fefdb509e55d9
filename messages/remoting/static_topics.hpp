#pragma once

#include <caf/expected.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/errors.hpp"
#include "messages/topic.hpp"

namespace cafmq::remoting {

/// One broker's part of a static topic (RocketMQ: TopicQueueMappingDetail.java). A queue never
/// moves here, so clients use the physical queues, and only tools need the mapping.
struct static_mapping {
  std::string broker;
  std::string scope;
  std::int64_t epoch = 0;
  std::int64_t total_queues = 0;       ///< on all brokers
  std::vector<std::int64_t> logical{}; ///< the logical id of each queue on this broker

  bool operator==(const static_mapping&) const = default;
};

/// The body of request 513. Errors: system_error, invalid_parameter; not_supported for a remapping.
caf::expected<static_mapping> read_static_mapping(std::string_view body);

/// Whether `broker` may replace the topic `known` (null: none) by `wanted` with this mapping.
/// Errors: invalid_parameter, not_supported.
caf::error check_static_change(const topic_config* known, const topic_config& wanted,
                               const static_mapping& mapping, std::string_view broker);

/// They keep the mapping, and keep new brokers from getting the topic.
attribute_changes attributes_of(const static_mapping& mapping);
/// nullopt: it is not a static topic.
std::optional<static_mapping> static_mapping_of(const topic_config& topic);

/// As `topic_body`, with the mapping of a static topic.
std::string mapped_topic_body(const topic_config& topic);

} // namespace cafmq::remoting

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/client_config.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::program {

/// Writes a configuration file for each node of a story to `folder`, and removes those of other
/// nodes. A node that has a file there keeps its port. New ones get the usual ports, 9876 and 10911
/// and the next ones, or free ones where these are in use. Returns how an operator reaches them.
client_config write_configurations(const scenario::story& of, const std::string& folder);

struct created_topic {
  std::string topic;
  std::int32_t queues; ///< on each broker
  std::string problem; ///< empty: it is there as the story wants it
};

/// Creates those topics of a story that are not there yet.
std::vector<created_topic> create_topics(const scenario::story& of,
                                         const client_config& as_operator);

} // namespace cafmq::program

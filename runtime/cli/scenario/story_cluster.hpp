#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::program {

/// Writes a configuration file for each node of a story to `folder`, and removes those of other
/// nodes. A node that has a file there keeps its port. New ones get the usual ports, 9876 and 10911
/// and the next ones, or free ones where these are in use. Throws command_failed.
void write_configurations(const scenario::story& of, const std::string& folder);

struct created_topic {
  std::string topic;
  std::int32_t queues; ///< on each broker
  std::string problem; ///< empty: it is there as the story wants it
};

/// Creates those topics of a story that are not there yet. `name_servers` as -n takes them.
std::vector<created_topic> create_topics(const scenario::story& of,
                                         const std::string& name_servers);

} // namespace cafmq::program

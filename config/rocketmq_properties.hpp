#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/config_reader.hpp"
#include "config/rocketmq/context.hpp"

namespace cafmq {

/// A file of RocketMQ, such as broker.conf or namesrv.properties, as a configuration of ours.
struct read_properties_result {
  read_settings_result read;
  std::vector<std::string> without_effect; ///< keys that this broker does not have, sorted
  /// Where the node differs from Apache's, or from what the file seems to say.
  std::vector<config_fault> notes{};
  rocketmq::store_setup store{};
  bool works_only_alone = false; ///< it starts, but refuses the other brokers of its cluster
};

/// Gives the file the meaning that it has for Apache RocketMQ, with Apache's value rules, defaults
/// and environment variables. A key about the place of data, durability or access is obeyed, or is
/// a fault. `own_address`: the one at which other machines reach this one, where the file names
/// none. Faults name the line of `file`.
read_properties_result read_properties(std::string_view text, const std::string& file,
                                       const std::string& own_address,
                                       const std::vector<std::string>& overrides = {},
                                       const rocketmq::context& around = {});

} // namespace cafmq

#pragma once

#include <map>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/topic.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A master to another broker of its cluster. Response: `broker_definitions`.
struct get_definitions {
  data_version known{}; ///< if this is still the version, the response has nothing else
};
CAFMQ_WIRE(get_definitions)

/// What the brokers of a cluster have to agree on. A slave has only settings.
struct broker_definitions {
  data_version version{};
  bool is_master = false;
  std::vector<topic_config> topics{};            ///< of applications, sorted
  std::map<group_name, std::string> groups{};    ///< that were configured, as in `group_config`
  std::map<std::string, std::string> settings{}; ///< that can hold for a whole cluster
  std::string cluster_settings{};                ///< the value of clusterSettings
  bool is_new = false;                           ///< it is just joining the cluster
  wall_time_ms last_deletion = 0;                ///< it may have deleted any older topic
};
CAFMQ_WIRE(broker_definitions)

} // namespace cafmq

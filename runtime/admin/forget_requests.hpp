#pragma once

#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"

// Forgetting the replicas of a broker name that will not return. An empty `address` stands for all
// that do not run. Functions throw `refused`.

namespace cafmq::administration {

struct absent_replicas {
  /// One for each address. The address is empty for a broker name that a standby has not copied.
  std::vector<missing_broker> replicas;
  bool has_undrained = false; ///< a name server misses one, so it may have unread messages
  std::vector<std::string> silent_name_servers{};
};

/// What `forget_replicas` would forget; at least one replica.
absent_replicas find_absent_replicas(const cluster_questions& cluster, const broker_name& name,
                                     const std::string& address);

/// Each name server remembers missing brokers by itself, so the silent ones keep them.
absent_replicas forget_replicas(const cluster_questions& cluster, const broker_name& name,
                                const std::string& address = {});

} // namespace cafmq::administration

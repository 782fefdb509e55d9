#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/client/client.hpp"
#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq {
class cluster_questions;
}

namespace cafmq::scenario {

/// What name servers and brokers tell of themselves through the client API. Each question waits for
/// mqClientApiTimeout at most.
class live_cluster {
public:
  explicit live_cluster(const client& through);
  ~live_cluster();

  /// Delayed messages and open transactions, in a sentence; empty: there are none.
  std::string pending() const;
  /// Why a group has not consumed everything in a topic yet, in a sentence; empty: it has.
  std::string unfinished(const std::string& group, const std::string& topic) const;
  /// The ends of a topic's queues. `problem` is set when somebody does not tell.
  std::vector<queue_range> queues_of(const std::string& topic, std::string& problem) const;
  /// The topics as each node tells them. `name_servers`: their addresses, by name. `problem` as
  /// above.
  std::vector<broker_topics> topics(const std::map<std::string, std::string>& name_servers,
                                    std::string& problem) const;
  /// Every message from the first to the last, the offsets of these groups, and the topics as each
  /// node has them. Where somebody does not tell, `problem` says so.
  last_look all(const std::vector<std::string>& groups,
                const std::map<std::string, std::string>& name_servers) const;

private:
  std::unique_ptr<cluster_questions> cluster_;
};

} // namespace cafmq::scenario

#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// No error for a change that is in effect on the master, although too few replicas have it.
caf::error unless_in_effect(const caf::error& why);

/// Creates and deletes the topics of a story, on each master that answers.
class topic_changes {
public:
  /// The process that is the master of a broker name now; empty: none.
  using master_finder = std::function<std::string(const std::string& broker)>;

  topic_changes(simulation::simulated_cluster& cluster, const story& of, master_finder master_of)
      : cluster_(cluster), story_(of), master_of_(std::move(master_of)) {}

  enum class reach {
    broker,  ///< it stays where it is put
    cluster, ///< brokers that come later get it, too
  };

  /// Creates a topic under a broker name, or gives it more queues.
  caf::error put(const std::string& topic, std::int32_t queues, const std::string& broker,
                 reach how);
  /// Pre: `what` creates or deletes a topic; `brokers`: broker names.
  caf::error carry_out(const step& what, const std::vector<std::string>& brokers);

private:
  caf::error set_queues(const std::string& broker, topic_config config);

  simulation::simulated_cluster& cluster_;
  const story& story_;
  master_finder master_of_;
};

} // namespace cafmq::scenario

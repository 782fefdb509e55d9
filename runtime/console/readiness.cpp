#include "runtime/console/readiness.hpp"

#include "runtime/admin/reports/site_report.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::web {

/// A controller hangs with its disk, while the name server next to it serves its clients as before.
/// A balancer would close their connections, and Java's remoting client can then wait 30 s for the
/// pulls that were open.
std::string readiness::probe(const std::function<node_figures(std::chrono::milliseconds)>& look) {
  node_figures found;
  for (const int patience : {400, 600}) {
    found = look(std::chrono::milliseconds{patience});
    if (found.cluster) std::erase(found.silent, "controller");
    if (found.silent.empty()) break;
  }
  return obstacle(found);
}

std::string readiness::obstacle(const node_figures& figures) {
  if (!figures.silent.empty()) return "the " + figures.silent.front() + " does not respond";
  if (!figures.name_server.obstacle.empty()) return figures.name_server.obstacle;
  if (!figures.broker || !figures.broker->status) return {};
  const auto& broker = *figures.broker;
  const auto& store = broker.status->store;
  if (broker.is_learner) {
    const auto found = examine_learners(broker.learners);
    return found.empty() ? "" : found.front().what;
  }
  switch (broker.status->replication.duty) {
    case broker_duty::joining: return "the broker is starting";
    case broker_duty::leading:
      return store.accepts_messages ? "" : "the broker is not accepting messages: " + store.refusal;
    case broker_duty::pausing: return {};
    case broker_duty::following: return obstacle_of_slave(broker);
    case broker_duty::acting:
      return broker.oldest_stored != 0 || has_caught_up_
               ? ""
               : "the slave has no messages, and its master is unreachable";
  }
  return {};
}

std::string readiness::obstacle_of_slave(const broker_figures& broker) {
  const auto behind = broker.status->replication.behind_bytes;
  if (behind == 0) has_caught_up_ = true;
  if (behind < 0 || behind > behind_bytes_max_) has_caught_up_ = false;
  if (behind < 0) return "the slave is not connected to its master";
  if (has_controllers_)
    return broker.is_in_sync ? "" : "the slave is not in sync, so it cannot become the master";
  return has_caught_up_ ? "" : "the slave is " + readable_bytes(behind) + " behind its master";
}

} // namespace cafmq::web

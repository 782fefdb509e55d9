#pragma once

#include <string>

#include "config/settings.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

namespace cafmq::administration {

// When a node may be restarted, by a report of its own site. `host` is the node's machine. It is
// empty if all nodes share one, so that their ports tell them apart. An obstacle is a sentence, or
// empty if there is none.

/// Why the cluster cannot do without this node now.
std::string obstacle_to_stop(const cluster_report& site, const std::string& host,
                             const settings& node);
/// Why the others cannot rely on this node yet.
std::string obstacle_to_serve(const cluster_report& site, const std::string& host,
                              const settings& node);
/// What the cluster has not regained since the node's restart.
std::string obstacle_to_recover(const cluster_report& before, const cluster_report& site,
                                const std::string& host, const settings& node);

bool is_standby_site(const cluster_report& site);
/// Null: it is not registered, or does not respond.
const broker_report* replica_in(const cluster_report& site, const std::string& host,
                                const broker_config& replica);
/// The slave that should take over: the last one to start, which this rollout will not restart
/// again. Null: none is in sync.
const broker_report* successor_of(const cluster_report& site, const broker_report& master);

} // namespace cafmq::administration

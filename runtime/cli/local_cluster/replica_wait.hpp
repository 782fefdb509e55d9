#pragma once

#include "runtime/cli/local_cluster/local_cluster.hpp"

namespace cafmq::program {

/// A slave is ready before the controllers have added it to its master's in-sync set, and no
/// failover is possible until then. Waits for that, for at most 10 s: a slave may have much to
/// copy. Then it warns on standard error. Start no node afterwards.
void await_failover_ready(const local_cluster& cluster,
                          const std::vector<local_cluster::node>& nodes);

} // namespace cafmq::program

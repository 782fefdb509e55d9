#pragma once

#include <functional>

#include "runtime/migration/live_cluster.hpp"

namespace cafmq::migration {

/// Copies the newest message of each key of a compacted topic, unless the target has a newer one.
/// Returns how many it has sent. CafMQ checks that with each write. Apache cannot, so nobody else
/// may write to the topic meanwhile. Throws migration_failed.
std::int64_t copy_keys(live_cluster& cluster, const master& source, const master& target,
                       const topic_name& topic, const key_copy_progress& done);

} // namespace cafmq::migration

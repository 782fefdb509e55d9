#pragma once

#include <cstdint>

#include "runtime/admin/admin_types.hpp"
#include "runtime/client/client.hpp"

namespace cafmq {

/// Of the records that can be read on the masters that respond, without replicas and indexes.
struct topic_size {
  std::int64_t bytes = 0;
  bool is_exact = true; ///< else it is estimated from evenly spread samples
};

/// It does a bounded amount of work, and no group notices it. Failures: topic_not_exist, and those
/// of a pull.
result<topic_size> measure_topic(const client& link, const topic_name& topic);

} // namespace cafmq

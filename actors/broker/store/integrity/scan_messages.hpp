#pragma once

#include <cstdint>
#include <functional>

#include "messages/message_carrier.hpp"

namespace cafmq {

/// The commit log to the cold reader, whose thread may wait for the disk: run a step of the scan.
/// Response: `store_scanned`.
struct scan_store {
  std::function<void()> step;
};
struct store_scanned {};

/// The commit log's reminder to itself: the rate allows the next step.
struct continue_scan {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::scan_store)
CAFMQ_LOCAL_MESSAGE(cafmq::store_scanned)
CAFMQ_LOCAL_MESSAGE(cafmq::continue_scan)

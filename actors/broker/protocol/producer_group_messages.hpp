#pragma once

#include <cstdint>

#include "messages/ids.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// The broker to a new producer group, which then sends `producer_group_empty` while it is.
struct report_when_empty {};

struct producer_group_empty {
  group_name group;
  std::uint64_t joins = 0; ///< requests that it has got, so that none is on its way
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::report_when_empty)
CAFMQ_LOCAL_MESSAGE(cafmq::producer_group_empty)

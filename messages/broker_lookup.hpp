#pragma once

#include <vector>

#include "messages/handles.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// A session asks its name server for the brokers whose users may change what it knows of `broker`:
/// the live replicas of that name, else those of its cluster; all if the name is unknown. It stays
/// in the process.
struct find_responsible_brokers {
  broker_name broker;
};

struct responsible_brokers {
  std::vector<broker_handle> brokers;
};

using broker_lookup_handle = typed_handle<responsible_brokers(find_responsible_brokers)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::find_responsible_brokers)
CAFMQ_LOCAL_MESSAGE(cafmq::responsible_brokers)

#pragma once

#include <string>
#include <vector>

#include "messages/handles/broker.hpp"
#include "messages/ids.hpp"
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

/// A proxy asks its name server for the live broker that is registered at this address. It then
/// uses the connection that the broker has opened. Answer: `responsible_brokers`, one or none.
struct find_registered_broker {
  std::string address;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::find_responsible_brokers)
CAFMQ_LOCAL_MESSAGE(cafmq::find_registered_broker)
CAFMQ_LOCAL_MESSAGE(cafmq::responsible_brokers)

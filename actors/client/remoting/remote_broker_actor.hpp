#pragma once

#include <caf/actor_system.hpp>
#include <string>

#include "actors/client/remoting/remote_line.hpp"
#include "messages/handles/broker.hpp"
#include "messages/ids.hpp"

namespace cafmq::remote {

struct remote_broker_parts {
  client_id client;    ///< RocketMQ's brokers know all members in a process by this one name
  std::string address; ///< host:port, as the routes have it
  line_maker line;
  credentials who;
  caf::execution_unit* home = nullptr; ///< where it runs; null: on the scheduler's workers
};

/// Stands for a broker that speaks RocketMQ's protocol, Apache's or ours, and ends with its
/// connection. It is the client's side of groups, too: RocketMQ's members share out the queues
/// themselves, so it does that for consumers that are used to be given theirs. For that it needs
/// each `route_polled`.
broker_handle spawn_remote_broker(caf::actor_system& system, remote_broker_parts parts);

} // namespace cafmq::remote

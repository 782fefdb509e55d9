#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "actors/gateway/send_preparation.hpp"
#include "messages/message.hpp"
#include "messages/topic_route.hpp"

// Where a proxy sends a request, and when it sends it again.

namespace cafmq::gateway {

/// Which replica serves a request.
enum class replica_use : std::uint8_t {
  master,
  reader, ///< the slave that stands in for the master, else the master, else any slave
};

/// Null: the route does not name this broker.
const broker_route* find_broker(const topic_route& route, const broker_name& broker);

/// Empty: there is no such replica now.
std::string_view address_of(const broker_route& broker, replica_use use);

/// The writable queues take turns, without those that have no master while others have one.
/// Error: no_permission, when the topic has none.
caf::expected<message_queue> queue_in_turn(const topic_route& route, std::uint32_t turn);

/// What a proxy has seen of a master.
enum class master_state : std::uint8_t {
  serving,
  avoided,  ///< it seems frozen, or refuses sends: it counts as no master
  returned, ///< it was avoided so recently that a retry can have its first attempt elsewhere
};

struct queue_by_id {
  message_queue queue;
  std::int64_t brokers = 0; ///< as `send_batch::id_brokers`
};
/// Likewise, but the hash chooses the broker, so that each attempt of a send comes to the same one
/// through any proxy.
caf::expected<queue_by_id>
queue_for_retries(const topic_route& route, std::int32_t hash, std::uint32_t turn,
                  const std::function<master_state(const broker_route&)>& state_of);

/// The queue of this message group. It stays the same while a broker has no master, so a failover
/// keeps the order. Error: as above.
caf::expected<message_queue> queue_of_group(const topic_route& route, std::string_view group);

/// The brokers take turns. Pre: the route has one.
broker_name broker_in_turn(const topic_route& route, std::uint32_t turn);

/// The route for a remoting client of the proxy at `address`. Every broker has that address as its
/// master, even during an election, because clients keep a route for 30 s. Queues without a master
/// are not writable while others have one.
topic_route through_proxy(topic_route route, const std::string& address);

/// The broker, or the connection to it, has failed.
bool has_unknown_outcome(const caf::error& why);

/// Makes the broker look for an earlier attempt before it stores the send.
void mark_repeated(translated_send& send);

} // namespace cafmq::gateway

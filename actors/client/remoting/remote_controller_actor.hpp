#pragma once

#include <caf/actor_system.hpp>
#include <string>
#include <vector>

#include "actors/client/remoting/remote_calls.hpp"
#include "messages/handles/controller.hpp"

namespace cafmq::remote {

/// To the proxy of a broker: send this native request. Response: `relayed_reply`.
struct relay_call {
  call what;
};
struct relayed_reply {
  std::string body;
};
using relay_handle = typed_handle<relayed_reply(relay_call)>;

/// To the connector: the proxies of the connected brokers. Response: `relay_list`.
struct list_relays {};
struct relay_list {
  std::vector<relay_handle> brokers;
};
using relay_directory = typed_handle<relay_list(list_relays)>;

/// Stands for the controller at `address`. Controllers have no users, so a connected broker that
/// uses this controller authorizes each request and passes it on.
controller_handle spawn_remote_controller(caf::actor_system& system, const std::string& address,
                                          const relay_directory& connector);

} // namespace cafmq::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::relay_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::relayed_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::list_relays)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::relay_list)

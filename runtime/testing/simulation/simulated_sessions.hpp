#pragma once

#include <caf/actor_system.hpp>
#include <memory>
#include <string>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/handles/users.hpp"

namespace cafmq::simulation {

/// Creates the gateway sessions of a simulated broker. They do not authenticate clients.
gateway::session_maker
broker_sessions(caf::actor_system& system, const gateway_host_handle& broker,
                const broker_config& config, const wall_clock& clock,
                const std::shared_ptr<gateway::forwarding_state>& forwarding = nullptr);

/// The same for a broker that also accepts tunnels, and with controllers forwards requests. Call it
/// inside the broker's process.
gateway::session_maker
tunneling_broker_sessions(caf::actor_system& system, const gateway_host_handle& broker,
                          const broker_config& config, const wall_clock& clock,
                          const connector_handle& connector, const std::string& address);

gateway::session_maker name_server_sessions(caf::actor_system& system,
                                            const local_name_server_handle& name_server);

/// The load balancer in front of the proxies. Their routes name it.
inline constexpr const char* proxy_address = "proxy:8080";

gateway::session_maker proxy_sessions(caf::actor_system& system,
                                      const local_name_server_handle& name_server);

/// A real name server has one port for all protocols. A simulated one serves gRPC here.
inline std::string grpc_address(const std::string& address) { return address + "/grpc"; }

gateway::session_maker grpc_sessions(caf::actor_system& system,
                                     const local_name_server_handle& name_server,
                                     const wall_clock& clock);

/// The user of a broker with aclEnable. It may send and consume, and nothing else.
inline constexpr std::string_view application_user = "application",
                                  application_secret = "simulated";
/// Only gRPC clients are asked for it.
access_keeper_handle spawn_users(caf::actor_system& system, const std::string& cluster,
                                 const wall_clock& clock);

} // namespace cafmq::simulation

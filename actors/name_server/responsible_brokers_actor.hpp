#pragma once

#include <caf/actor_addr.hpp>
#include <map>

#include "actors/name_server/route_table.hpp"
#include "messages/broker_lookup.hpp"

namespace cafmq::name_server {

/// The response to `find_responsible_brokers`. Apache's brokers cannot check a user for us.
responsible_brokers find_responsible(const route_table& routes,
                                     const std::map<broker_key, caf::actor_addr>& registrants,
                                     const broker_name& name, route_table::time_point now);

/// The response to `find_registered_broker`.
responsible_brokers find_registered(const route_table& routes,
                                    const std::map<broker_key, caf::actor_addr>& registrants,
                                    const std::string& address);

} // namespace cafmq::name_server

#pragma once

#include <caf/fwd.hpp>

#include "actors/client/client_news.hpp"
#include "actors/support/ports.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/connector.hpp"

namespace cafmq {

/// The client of a process: routes of the topics that its producers and consumers watch, the name
/// server they come from, links to the brokers in them. Without `config.namesrv_addr` it asks
/// 127.0.0.1:9876. `tell` hears of connections that come and go. With `id`, it tells the brokers
/// its language and version.
client_handle spawn_client(caf::actor_system& system, client_config config,
                           connector_handle connector, random_source random,
                           event_port tell = log_event, client_id id = {});

} // namespace cafmq

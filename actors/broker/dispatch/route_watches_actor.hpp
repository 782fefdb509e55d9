#pragma once

#include <caf/actor_addr.hpp>
#include <memory>
#include <string>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

// The queues of a topic in the whole cluster, for consumer groups.

std::shared_ptr<route_watches> make_route_watches(const broker_config& config);

/// From now on this group can watch topics.
void admit_watcher(pointer self, const consumer_group_handle& group);
void dismiss_watcher(pointer self, const caf::actor_addr& group);
void take_watch(pointer self, const watch_topics& wanted);
void take_route(pointer self, const topic_route& route);
/// A topic was made, changed or dropped here.
void topic_became(pointer self, const topic_name& topic);

/// Routes come from the first linked name server that knows this broker. All of them are requested
/// when that becomes another one, and in every period.
void follow_routes(pointer self, const std::string& address, const name_server_handle& handle);
bool has_route_source(const state& broker);
/// The link to this name server has ended.
void drop_route_source(const state& broker, const std::string& address);
/// The next `follow_routes` requests all routes.
void restart_route_poll(const state& broker);
/// For each tick.
void subscribe_added_topics(pointer self);

} // namespace cafmq::front_door

#pragma once

#include <caf/actor_addr.hpp>
#include <string>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/reachability.hpp"

namespace cafmq::front_door {

std::shared_ptr<route_desk> make_route_desk(const broker_config& config);

// Registration with name servers.

/// Dials, announces and gives up what is due.
void keep_registered(pointer self);
/// The table of topics has changed: name servers are told.
void announce_topics(pointer self);
/// The same, where only these topics have changed.
void announce_topics(pointer self, const std::vector<topic_name>& changed);
/// The duty has changed: the broker registers as what it is now. While it finds that out, it is not
/// registered.
void renew_registration(pointer self);
bool is_master(const state& broker);
/// What a name server says of this broker name; `master` is empty if it knows none.
void hear_of_master(pointer self, const std::string& name_server, const std::string& master);
/// As which member: 0, the master, or the broker's own id.
std::int64_t registered_id(const state& broker);
/// Of the master that this broker is, or follows; 0: unknown.
std::int64_t epoch_of(const state& broker);
/// Why the broker must not take messages now, because another one has its name; empty: it may.
std::string refused_because(const state& broker);
/// Null if there is none.
name_server_handle linked_name_server(const state& broker, std::size_t turn);
void unregister(pointer self);
/// False when the dead actor was not a name server.
bool bury_name_server(pointer self, const caf::actor_addr& who);

replica_probed answer_probe(pointer self, const probe_replica& probe);

} // namespace cafmq::front_door

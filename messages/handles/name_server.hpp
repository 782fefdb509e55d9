#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/name_server.hpp"

namespace cafmq {

/// Published by a name server at its listen port.
using name_server_handle =
  typed_handle<broker_registered(register_broker), void(unregister_broker),
               topic_route(get_topic_route), void(subscribe_routes),
               topic_overview(describe_topics), cluster_info(get_cluster_info)>;

/// What a name server does for operators besides.
using name_server_desk = typed_handle<writers_admitted(admit_writers)>;

/// What a name server with `capability::replica_registration` does besides.
using replica_registry_handle = typed_handle<broker_registered(register_replica)>;

/// A name server with `capability::address_mapping`.
using address_registry_handle =
  typed_handle<void(advertise_address), client_addresses(get_client_addresses)>;

/// A name server with `capability::zones`.
using zone_registry_handle = typed_handle<broker_registered(register_in_zone)>;

/// A name server with `capability::reachability`.
using reachability_handle =
  typed_handle<reach_reported(report_reach), name_server_status(get_name_server_status)>;

/// A name server with `capability::site_reports`.
using site_registry_handle = typed_handle<site_listing(get_site), site_listing(report_site)>;

/// Hears of route changes: whoever sends `subscribe_routes`.
using route_listener_handle = typed_handle<void(topic_route_changed)>;

/// With its rows of the table of requests.
using whole_name_server_handle = with_requests<name_server_handle, request_receiver::name_server>;

} // namespace cafmq

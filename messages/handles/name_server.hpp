#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/requests/name_server_requests.hpp"

namespace cafmq {

// clang-format off
/// Published by a name server at its listen port.
using name_server_handle = with_requests<typed_handle<
  struct topic_route(struct get_topic_route), struct client_addresses(struct get_client_addresses),
  struct broker_registered(struct register_broker), struct site_listing(struct report_site),
  struct reach_reported(struct report_reach), struct writers_admitted(struct admit_writers)>,
  name_server_requests>;

/// A name server, for the sessions of its process.
using local_name_server_handle = extended_handle<name_server_handle,
  struct ordered_route(struct get_ordered_route), struct name_server_changed(struct set_topic_queues),
  name_server_changed(struct remove_topic_route), name_server_changed(struct change_kv_config),
  struct kv_namespace(struct get_kv_namespace), name_server_changed(struct apache_broker_signal),
  struct apache_broker_registered(struct register_apache_broker), void(struct watch_readiness),
  struct responsible_brokers(struct find_responsible_brokers),
  responsible_brokers(struct find_registered_broker),
  struct await_registrations(await_registrations)>;
// clang-format on

/// Hears of route changes: whoever sends `subscribe_routes`.
using route_listener_handle = typed_handle<void(struct topic_route_changed)>;

} // namespace cafmq

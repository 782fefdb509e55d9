#pragma once

#include "messages/requests/request_traits.hpp"

// The requests that users may send to a name server. Most need no user, because they must be
// served while no broker is there to check a password.

namespace cafmq {

// clang-format off
#define CAFMQ_NAME_SERVER_REQUESTS(X)                                                              \
  X(get_cluster_info, cluster_info, name_server, plain, anyone, nothing())                         \
  X(describe_topics, topic_overview, name_server, large, anyone, nothing())                        \
  X(subscribe_routes, no_response, name_server, plain, anyone, nothing())                          \
  X(get_name_server_status, name_server_status, name_server, plain, anyone, nothing())             \
  X(get_site, site_listing, name_server, large, anyone, nothing())                                 \
  X(unregister_broker, no_response, name_server, audited, users, on_cluster(may_update))
// clang-format on

CAFMQ_NAME_SERVER_REQUESTS(CAFMQ_REQUEST_TRAITS)
using name_server_requests = CAFMQ_REQUEST_LIST(CAFMQ_NAME_SERVER_REQUESTS);

} // namespace cafmq

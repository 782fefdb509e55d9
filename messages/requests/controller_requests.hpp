#pragma once

#include "messages/requests/request_traits.hpp"

// The requests that users may send to a controller. Over the remoting protocol, a broker relays
// them.

namespace cafmq {

// clang-format off
#define CAFMQ_CONTROLLER_REQUESTS(X)                                                               \
  X(get_controller_status, controller_status, controller, plain, users, on_cluster(may_get))       \
  X(get_controller_set, controller_set, controller, plain, users, on_cluster(may_get))             \
  X(list_replicas, replica_listing, controller, plain, users, on_cluster(may_get))                 \
  X(promote_member, reign, controller, audited, users, on_cluster(may_update))                     \
  X(change_controllers, controller_set, controller, audited, users, on_cluster(may_update))        \
  X(forget_reign, reign, controller, audited, users, on_cluster(may_update))                       \
  /* It can discard acknowledged messages. A broker without controllers takes it, too. */          \
  X(force_master, reign, broker_or_controller, audited, users, super_user())
// clang-format on

CAFMQ_CONTROLLER_REQUESTS(CAFMQ_REQUEST_TRAITS)
using controller_requests = CAFMQ_REQUEST_LIST(CAFMQ_CONTROLLER_REQUESTS);

} // namespace cafmq

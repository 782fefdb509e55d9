#pragma once

#include "messages/requests/broker_requests.hpp"
#include "messages/requests/controller_requests.hpp"
#include "messages/requests/name_server_requests.hpp"

#define CAFMQ_REQUESTS(X)                                                                          \
  CAFMQ_BROKER_REQUESTS(X) CAFMQ_CONTROLLER_REQUESTS(X) CAFMQ_NAME_SERVER_REQUESTS(X)

namespace cafmq {
using all_requests = CAFMQ_REQUEST_LIST(CAFMQ_REQUESTS);
} // namespace cafmq

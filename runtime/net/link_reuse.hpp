#pragma once

#include "messages/connector.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// Makes a native client's connector reuse its links to name servers and controllers, as a node's
/// does. It is for a client that polls them. Other clients dial for each request, which lets a load
/// balancer choose another server.
void enable_link_reuse(const connector_handle& connector);

} // namespace cafmq

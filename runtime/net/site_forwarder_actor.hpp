#pragma once

#include <caf/actor_system.hpp>
#include <memory>

#include "actors/gateway/remoting/client_link.hpp"
#include "actors/support/site_forwarding.hpp"
#include "runtime/net/site_greeting.hpp"

namespace cafmq {

class site_dialer;

/// Takes the place of a session in the standby site: it passes the bytes of one client to the
/// active site and back, unread. It waits up to 5 s for that site, and ends with `client`.
gateway::client_session spawn_site_forwarder(caf::actor_system& system,
                                             const gateway::client_connection& client,
                                             site_greeting greeting,
                                             std::shared_ptr<site_dialer> dialer,
                                             std::shared_ptr<const site_forwarding> target);

} // namespace cafmq

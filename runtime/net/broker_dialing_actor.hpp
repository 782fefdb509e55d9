#pragma once

#include <caf/expected.hpp>
#include <caf/scheduled_actor.hpp>
#include <functional>
#include <map>
#include <string>

#include "messages/client_addresses.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// The part of a client's connector that reaches brokers with a client address of their own. The
/// client can be on either side of the mapping, so both addresses are tried, and only a link to the
/// registered process counts. Other brokers are dialed without waiting for a name server.
class broker_dialing {
public:
  using on_link = std::function<void(const caf::expected<broker_link>&)>;
  using dialer = std::function<void(const std::string& address, const on_link&)>;

  /// Call it before the link is used, so that the addresses arrive before the first route.
  void add_name_server(caf::scheduled_actor* self, const std::string& address,
                       const name_server_link& link);

  /// Calls `then` once.
  void connect(caf::scheduled_actor* self, const std::string& node_address, const dialer& dial,
               const on_link& then);

private:
  /// Calls `then` only if the name server responds.
  void refresh(caf::scheduled_actor* self, const caf::actor_addr& name_server,
               const std::function<void()>& then);

  std::map<std::string, caf::actor_addr> name_servers_; ///< by address
  std::map<std::string, mapped_replica> mapped_;        ///< by node address
};

} // namespace cafmq

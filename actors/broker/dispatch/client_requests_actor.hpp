#pragma once

#include <caf/typed_behavior.hpp>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/shared/load.hpp"
#include "messages/admin/users.hpp"
#include "messages/handles/users.hpp"
#include "messages/remoting/tunnel_host.hpp"
#include "messages/user_exchange.hpp"

namespace cafmq {

/// Passes requests about users and remoting clients to the two actors that know them. It runs in
/// the broker's actor.
class client_requests {
public:
  using requests =
    typed_handle<access_rules(get_access_rules), access_answer(access_request),
                 users_exchanged(exchange_users), signature_checked(check_signature),
                 tunnel_opened(open_tunnel), forwarding_status(get_forwarding_status),
                 client_software_list(get_client_software), void(announce_client),
                 void(accept_tunnels)>;

  /// `users` is null without authentication.
  client_requests(const broker_context& broker, access_keeper_handle users,
                  std::shared_ptr<const broker_counters> counters)
      : broker_(broker), users_(std::move(users)), counters_(std::move(counters)) {}
  client_requests(const client_requests&) = delete;
  client_requests& operator=(const client_requests&) = delete;

  requests::behavior_type behavior();

  /// Tunnels are open only while the role allows it.
  void set_role(role_changed role);
  /// Drops the handles of actors that hold the broker's.
  void end();

private:
  template <class Request>
  caf::result<reply_to<access_keeper_handle, Request>> pass_to_users(Request& request) const;
  template <class Request>
  caf::result<reply_to<tunnel_host_handle, Request>> pass_to_tunnel_host(Request& request) const;

  const broker_context& broker_;
  access_keeper_handle users_;
  std::shared_ptr<const broker_counters> counters_;
  tunnel_host_handle tunnel_host_; ///< null until it has started
  role_changed role_;
};

} // namespace cafmq

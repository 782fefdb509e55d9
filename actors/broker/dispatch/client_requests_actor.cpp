#include "actors/broker/dispatch/client_requests_actor.hpp"

#include <caf/actor_cast.hpp>

#include "actors/support/behavior_actor.hpp"
#include "messages/errors.hpp"

namespace cafmq {

template <class Request>
caf::result<reply_to<access_keeper_handle, Request>>
client_requests::pass_to_users(Request& request) const {
  // The standby's name servers have only learners to check a user.
  const bool is_for_learner = std::is_same_v<Request, check_signature> && counters_->is_learner;
  if (auto refused = broker_.check_role(service::looking_up); refused && !is_for_learner)
    return refused;
  if (!users_)
    return make_error(errc::no_permission,
                      "authentication is off on this broker; turn it on with aclEnable=true");
  return broker_.actor()->delegate(users_, std::move(request));
}

template <class Request>
caf::result<reply_to<tunnel_host_handle, Request>>
client_requests::pass_to_tunnel_host(Request& request) const {
  if (!tunnel_host_)
    return make_error(errc::service_not_available,
                      "broker " + broker_.config().broker_name + " is starting");
  return broker_.actor()->delegate(tunnel_host_, std::move(request));
}

client_requests::requests::behavior_type client_requests::behavior() {
  return checked_behavior<requests>(
    [this](get_access_rules& request) { return pass_to_users(request); },
    [this](access_request& request) { return pass_to_users(request); },
    [this](exchange_users& request) { return pass_to_users(request); },
    [this](check_signature& request) { return pass_to_users(request); },
    [this](open_tunnel& request) { return pass_to_tunnel_host(request); },
    [this](get_forwarding_status& request) { return pass_to_tunnel_host(request); },
    [this](get_client_software& request) { return pass_to_tunnel_host(request); },
    [this](const announce_client& announced) {
      if (tunnel_host_) broker_.send(tunnel_host_, announced);
    },
    [this](accept_tunnels) {
      tunnel_host_ = caf::actor_cast<tunnel_host_handle>(broker_.actor()->current_sender());
      set_role(role_);
    });
}

void client_requests::set_role(role_changed role) {
  role_ = std::move(role);
  if (tunnel_host_) broker_.send(tunnel_host_, role_);
}

void client_requests::end() {
  users_ = nullptr;
  tunnel_host_ = nullptr;
}

} // namespace cafmq

#include "runtime/node/controller_role.hpp"

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <utility>

#include "actors/controller/controller_actor.hpp"
#include "actors/gateway/remoting/controller_session_actor.hpp"
#include "messages/admin/controller_status.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

/// Waits until it has read its disk. It ends when it cannot.
caf::error await_start(caf::actor_system& system, const controller_handle& controller) {
  caf::scoped_actor self{system};
  self->monitor(controller);
  self->send(controller, get_controller_status{});
  caf::error problem;
  self->receive([](const controller_status&) {},
                [&](const caf::down_msg& down) { problem = down.reason; });
  return problem;
}

} // namespace

controller_role::~controller_role() = default;

caf::expected<std::unique_ptr<controller_role>>
controller_role::start(caf::actor_system& system, const controller_config& config,
                       const connector_handle& connector, const port_terms& terms) {
  auto role = std::unique_ptr<controller_role>{new controller_role{system}};
  role->disk_ = make_directory(config.controller_store_path);
  role->controller_ =
    spawn_controller(system, placement::own_thread, config,
                     {*role->disk_, connector, system_random(), system_wall_clock(),
                      disk_home_of(system.middleman().backend())});
  if (auto problem = await_start(system, role->controller_)) return problem;
  const auto address = (config.bind_address == "0.0.0.0" ? "127.0.0.1" : config.bind_address) + ":"
                       + std::to_string(config.listen_port);
  role->tools_ = make_client_port(
    system, terms.tls,
    [=, &system, controller = role->controller_](const gateway::client_connection& client,
                                                 const gateway::client_place& place) {
      return gateway::spawn_controller_session(
        system, {client, controller, connector, home_at_sockets(system), place, address});
    });
  const auto opened = publish(system, role->controller_, config.bind_address, config.listen_port,
                              {role->tools_.take, terms.link});
  if (opened) {
    role->port_ = *opened;
    return role;
  }
  constexpr std::chrono::seconds limit{5};
  role->stop(std::chrono::steady_clock::now() + limit);
  return with_port_settings(opened.error(), "controller");
}

bool controller_role::stop(std::chrono::steady_clock::time_point deadline) {
  if (!controller_) return true;
  if (port_ != 0) static_cast<void>(system_.middleman().unpublish(controller_, port_));
  const bool is_closed = end_actor(system_, tools_.acceptor, "controller's port", deadline);
  tools_ = {};
  const bool ended = end_actor(system_, controller_, "controller", deadline);
  controller_ = nullptr;
  // A disk that is still in use stays; the process is about to end anyway.
  if (!ended) static_cast<void>(disk_.release());
  return ended && is_closed;
}

caf::strong_actor_ptr controller_role::handle() const {
  return caf::actor_cast<caf::strong_actor_ptr>(controller_);
}

} // namespace cafmq

#include "runtime/net/connector_actor.hpp"

#include <algorithm>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <set>
#include <sys/socket.h>
#include <utility>

#include "actors/support/safe_actor.hpp"
#include "messages/type_ids.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/shared_port.hpp"

namespace cafmq {

namespace {

caf::error wrong_server(const std::string& address, const char* what) {
  return make_error(errc::broker_not_exist, "the server at " + address + " is not a " + what);
}

caf::error mute_server(const std::string& address, std::chrono::milliseconds limit) {
  return make_error(errc::broker_not_exist, "the server at " + address
                                              + " accepts connections, but does not answer within "
                                              + std::to_string(limit.count()) + " ms");
}

struct dialer_state {
  static inline const char* name = "dialer";
};
using dialer_pointer = connector_handle::stateful_pointer<dialer_state>;

/// Whether a server that understands `interface` has the role that these letters belong to. One of
/// another release has most of them, one of another role none.
bool is_of_role(const std::set<std::string>& interface, const std::set<std::string>& letters) {
  const auto known =
    std::ranges::count_if(letters, [&](const auto& one) { return interface.contains(one); });
  return 2 * known > std::ssize(letters);
}

/// Dials, answers, and ends.
template <class Handle, class Link>
caf::result<Link> dial_once(dialer_pointer self, const std::string& address,
                            std::chrono::milliseconds limit, const char* what) {
  auto promise = self->template make_response_promise<Link>();
  auto finish = [self, promise](auto outcome) mutable {
    promise.deliver(std::move(outcome));
    self->quit();
  };
  auto target = parse_address(address);
  if (!target) return finish(target.error()), promise;
  auto socket = dial(*target, limit);
  if (!socket) return finish(socket.error()), promise;
  // A socket that has just been opened takes a byte; if not, the handshake fails.
  static_cast<void>(::send(*socket, &native_link_mark, 1, MSG_NOSIGNAL));
  auto& middleman = self->system().middleman();
  auto basp = middleman.template named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  self
    ->request(basp, limit, caf::connect_atom_v, make_link_scribe(middleman.backend(), *socket),
              target->port)
    .then(
      [=](const caf::node_id&, const caf::strong_actor_ptr& found,
          const std::set<std::string>& interface) mutable {
        if (!found || !is_of_role(interface, self->system().template message_types<Handle>()))
          return finish(wrong_server(address, what));
        finish(Link{caf::actor_cast<Handle>(found)});
      },
      [=, fd = *socket](caf::error& why) mutable {
        // CAF keeps a handshake open for ever unless its socket ends.
        const bool is_mute = why == caf::sec::request_timeout;
        if (is_mute) ::shutdown(fd, SHUT_RDWR);
        finish(is_mute ? mute_server(address, limit) : wrong_server(address, what));
      });
  return promise;
}

connector_handle::behavior_type dialer_actor(dialer_pointer self, std::chrono::milliseconds limit) {
  make_safe(self);
  return {
    [=](const connect_name_server& to) {
      return dial_once<name_server_handle, name_server_link>(self, to.address, limit,
                                                             "CafMQ name server");
    },
    [=](const connect_broker& to) {
      return dial_once<broker_handle, broker_link>(self, to.address, limit, "CafMQ broker");
    },
    [=](const connect_controller& to) {
      return dial_once<controller_handle, controller_link>(self, to.address, limit,
                                                           "CafMQ controller");
    },
  };
}

struct connector_state {
  static inline const char* name = "connector";
};

connector_handle::behavior_type
connector_actor(connector_handle::stateful_pointer<connector_state> self,
                std::chrono::milliseconds limit) {
  make_safe(self);
  return {
    [=](const connect_name_server& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, limit), to);
    },
    [=](const connect_broker& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, limit), to);
    },
    [=](const connect_controller& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, limit), to);
    },
  };
}

} // namespace

connector_handle spawn_connector(caf::actor_system& system, std::chrono::milliseconds limit) {
  return system.spawn(connector_actor, limit);
}

} // namespace cafmq

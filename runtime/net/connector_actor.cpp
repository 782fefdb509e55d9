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
#include "runtime/net/refusal_log.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/net/tls_dial.hpp"

namespace cafmq {

namespace {

caf::error wrong_server(const std::string& address, const char* what) {
  return make_error(errc::broker_not_exist, "the server at " + address + " is not a " + what);
}

/// What all dialers of a connector share.
struct dial_terms {
  std::chrono::milliseconds limit{};
  std::shared_ptr<const tls_dialing> tls;
  refusal_log refusals;
};
using dial_terms_ptr = std::shared_ptr<dial_terms>;

/// A connection that is ready for CAF's node protocol.
caf::expected<caf::io::scribe_ptr> open_link(caf::io::network::multiplexer& backend,
                                             const host_port& target, dial_terms& terms,
                                             const std::shared_ptr<std::string>& refusal) {
  if (terms.tls) {
    const auto verified = dial_node(target, terms.limit, *terms.tls);
    if (verified) return make_tls_scribe(backend, **verified);
    // A peer that has TLS and fails verification is never spoken to in clear text.
    const auto code = code_of(verified.error());
    if (code != errc::not_supported || !terms.tls->allows_clear_text) {
      if (code == errc::broker_not_exist) return verified.error();
      terms.refusals.dial_denied(sentence(verified.error()));
      return make_error(errc::no_permission, sentence(verified.error()));
    }
  }
  const auto socket = dial(target, terms.limit);
  if (!socket) return socket.error();
  // A socket that has just been opened takes a byte; if not, the handshake fails.
  static_cast<void>(::send(*socket, &native_link_mark, 1, MSG_NOSIGNAL));
  return make_dialed_scribe(backend, *socket, refusal);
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
                            const dial_terms_ptr& terms, const char* what) {
  auto promise = self->template make_response_promise<Link>();
  auto finish = [self, promise](auto outcome) mutable {
    promise.deliver(std::move(outcome));
    self->quit();
  };
  auto target = parse_address(address);
  if (!target) return finish(target.error()), promise;
  auto& middleman = self->system().middleman();
  const auto refusal = std::make_shared<std::string>();
  auto link = open_link(middleman.backend(), *target, *terms, refusal);
  if (!link) return finish(link.error()), promise;
  const auto fd = static_cast<int>((*link)->hdl().id());
  auto basp = middleman.template named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  self->request(basp, terms->limit, caf::connect_atom_v, std::move(*link), target->port)
    .then(
      [=](const caf::node_id&, const caf::strong_actor_ptr& found,
          const std::set<std::string>& interface) mutable {
        if (!found || !is_of_role(interface, self->system().template message_types<Handle>()))
          return finish(wrong_server(address, what));
        finish(Link{caf::actor_cast<Handle>(found)});
      },
      [=](caf::error& why) mutable {
        if (why == caf::sec::request_timeout) {
          ::shutdown(fd, SHUT_RDWR); // CAF keeps a handshake open for ever unless its socket ends
          return finish(mute_server(*target, terms->limit));
        }
        if (refusal->empty()) return finish(wrong_server(address, what));
        auto problem = refused_by(*target, *refusal);
        terms->refusals.dial_denied(sentence(problem));
        finish(std::move(problem));
      });
  return promise;
}

connector_handle::behavior_type dialer_actor(dialer_pointer self, const dial_terms_ptr& terms) {
  make_safe(self);
  return {
    [=](const connect_name_server& to) {
      return dial_once<name_server_handle, name_server_link>(self, to.address, terms,
                                                             "CafMQ name server");
    },
    [=](const connect_broker& to) {
      return dial_once<broker_handle, broker_link>(self, to.address, terms, "CafMQ broker");
    },
    [=](const connect_controller& to) {
      return dial_once<controller_handle, controller_link>(self, to.address, terms,
                                                           "CafMQ controller");
    },
  };
}

struct connector_state {
  static inline const char* name = "connector";
};

connector_handle::behavior_type
connector_actor(connector_handle::stateful_pointer<connector_state> self,
                const dial_terms_ptr& terms) {
  make_safe(self);
  return {
    [=](const connect_name_server& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, terms), to);
    },
    [=](const connect_broker& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, terms), to);
    },
    [=](const connect_controller& to) {
      return self->delegate(self->spawn<caf::detached>(dialer_actor, terms), to);
    },
  };
}

} // namespace

connector_handle spawn_connector(caf::actor_system& system, std::chrono::milliseconds limit) {
  return spawn_node_connector(system, limit, nullptr);
}

caf::expected<connector_handle> spawn_native_connector(caf::actor_system& system,
                                                       const client_config& config) {
  auto tls = tls_dialing_of(config);
  if (!tls) return tls.error();
  return spawn_node_connector(system, config.connect_timeout, std::move(*tls));
}

connector_handle spawn_node_connector(caf::actor_system& system, std::chrono::milliseconds limit,
                                      std::shared_ptr<const tls_dialing> tls) {
  const auto terms = std::make_shared<dial_terms>();
  terms->limit = limit;
  terms->tls = std::move(tls);
  return system.spawn(connector_actor, terms);
}

} // namespace cafmq

#include "runtime/net/remote_connector_actor.hpp"

#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/detail/socket_guard.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "actors/client/remoting/remoting_connector_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/append_bytes.hpp"
#include "messages/lag.hpp"
#include "messages/remoting/frame.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/refusal_log.hpp"
#include "runtime/net/tls_dial.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

/// A reminder of a new line to itself: it is in the thread of the sockets now.
struct open_line {};

} // namespace cafmq

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::open_line)

namespace cafmq {

namespace {

namespace io = caf::io;
using remote::frames_received;
using remote::frames_to_send;

constexpr std::size_t line_read_bytes_min = 16 * 1024;
constexpr std::size_t line_read_bytes_max = 64 * 1024;

/// A connection to a server.
struct line_state {
  static inline const char* name = "remote_line";

  std::optional<io::connection_handle> socket;
  remote::line_end owner;
  remoting::frame_cutter cutter;
  std::vector<char> waiting; ///< until the line is open
};

using line_pointer = caf::stateful_actor<line_state, io::broker>*;

void write(line_pointer self, const frames_to_send& output) {
  auto& state = self->state;
  auto& buffer = state.socket ? self->wr_buf(*state.socket) : state.waiting;
  append_bytes(buffer, output.frames);
  append_bytes(buffer, output.last_body.view());
  if (state.socket) self->flush(*state.socket);
}

void read(line_pointer self, const std::vector<char>& received) {
  auto& state = self->state;
  state.cutter.input(std::max(received.size(), state.cutter.missing())); // room for the whole frame
  auto frames = state.cutter.take(received);
  if (!frames) return self->quit();
  // Also without a whole frame: a server that sends a large response slowly is not silent.
  self->send(state.owner, frames_received{std::move(*frames)});
  // CAF zeroes the whole buffer before each read. What follows a frame would be copied once more.
  const auto wanted = state.cutter.missing() > 0 ? state.cutter.missing() : line_read_bytes_min;
  const auto next = std::min(wanted, line_read_bytes_max);
  self->configure_read(*state.socket, io::receive_policy::at_most(next));
}

void open(line_pointer self, const scribe_maker& make) {
  auto& state = self->state;
  auto scribe = make(self->system().middleman().backend());
  state.socket = scribe->hdl();
  self->add_scribe(std::move(scribe));
  self->configure_read(*state.socket, io::receive_policy::at_most(line_read_bytes_min));
  write(self, {std::exchange(state.waiting, {})});
}

caf::behavior remote_line(line_pointer self, const scribe_maker& make,
                          const remote::line_end& owner) {
  make_safe(self);
  self->state.owner = owner;
  self->monitor(owner);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  self->send(self, open_line{});
  return {
    [=](open_line) { open(self, make); },
    [=](const frames_to_send& news) { write(self, news); },
    [=](const io::new_data_msg& news) { read(self, news.buf); },
    [=](const io::connection_closed_msg&) {
      self->quit(caf::exit_reason::remote_link_unreachable);
    },
  };
}

struct remote_dialer_state {
  static inline const char* name = "remote_dialer";
};
using remote_dialer_pointer = remote::dialer_handle::stateful_pointer<remote_dialer_state>;

/// What all dialers of a connector share.
struct line_terms {
  std::chrono::milliseconds limit{};
  std::shared_ptr<const tls_dialing> tls; ///< null: clear text
  refusal_log refusals;
};

caf::expected<scribe_maker> dial_line(const host_port& target, line_terms& terms) {
  if (!terms.tls) {
    const auto socket = dial(target, terms.limit);
    if (!socket) return socket.error();
    const auto guard = std::make_shared<caf::detail::socket_guard>(*socket);
    return scribe_maker{[guard](io::network::multiplexer& backend) {
      return make_link_scribe(backend, guard->release());
    }};
  }
  const auto verified = dial_server(target, terms.limit, *terms.tls);
  if (verified)
    return scribe_maker{[connection = *verified](io::network::multiplexer& backend) {
      return make_tls_scribe(backend, *connection);
    }};
  if (code_of(verified.error()) == errc::broker_not_exist) return verified.error();
  terms.refusals.dial_denied(sentence(verified.error()));
  return make_error(errc::no_permission, sentence(verified.error()));
}

/// The owner of the line must exist first, so the line is made later.
caf::expected<remote::line_maker> make_line_maker(caf::actor_system& system,
                                                  const std::string& address, line_terms& terms) {
  const auto target = parse_address(address);
  if (!target) return target.error();
  const auto dialed = dial_line(*target, terms);
  if (!dialed) return dialed.error();
  return line_maker_of(system, *dialed);
}

/// Dials, answers, and ends.
remote::dialer_handle::behavior_type remote_dialer(remote_dialer_pointer self,
                                                   const std::shared_ptr<line_terms>& terms) {
  make_safe(self);
  return {[=](const remote::dial_line& to) -> caf::result<remote::line_dialed> {
    self->quit();
    auto made = make_line_maker(self->system(), to.address, *terms);
    if (!made) return made.error();
    return remote::line_dialed{std::move(*made)};
  }};
}

} // namespace

remote::line_maker line_maker_of(caf::actor_system& system, scribe_maker make) {
  return [&system, make = std::move(make)](const remote::line_end& owner) {
    return caf::actor_cast<remote::line_handle>(
      system.middleman().spawn_broker(remote_line, make, owner));
  };
}

caf::expected<remote::line_maker> dial_remote_line(caf::actor_system& system,
                                                   const std::string& address,
                                                   std::chrono::milliseconds limit) {
  line_terms terms;
  terms.limit = limit;
  return make_line_maker(system, address, terms);
}

caf::expected<connector_handle> spawn_remote_connector(caf::actor_system& system,
                                                       const client_config& config,
                                                       const client_id& client) {
  auto tls = tls_dialing_of(config);
  if (!tls) return tls.error();
  const auto terms = std::make_shared<line_terms>();
  terms->limit = config.connect_timeout;
  terms->tls = std::move(*tls);
  const auto dialer = [&system, terms] {
    return system.spawn<caf::detached>(remote_dialer, terms);
  };
  const bool is_verified = terms->tls && terms->tls->verifies_server;
  return remote::spawn_remoting_connector(system,
                                          {client,
                                           {config.access_key, config.secret_key, is_verified},
                                           dialer,
                                           remote::routing::extended,
                                           home_at_sockets(system)});
}

} // namespace cafmq

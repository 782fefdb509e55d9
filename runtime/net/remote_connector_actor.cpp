#include "runtime/net/remote_connector_actor.hpp"

#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <optional>
#include <type_traits>
#include <utility>

#include "actors/client/remoting/remote_broker_actor.hpp"
#include "actors/client/remoting/remote_name_server_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/remoting/frame.hpp"
#include "messages/type_ids.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/tls_session.hpp"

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
using tls_context = std::shared_ptr<ssl_ctx_st>;

constexpr std::size_t line_read_bytes = 256 * 1024;

/// A connection to a server.
struct line_state {
  static inline const char* name = "remote_line";

  std::optional<io::connection_handle> socket;
  remote::line_end owner;
  remoting::frame_cutter cutter;
  std::optional<tls_session> tls;
  std::vector<char> waiting; ///< until both sides have shaken hands
};

using line_pointer = caf::stateful_actor<line_state, io::broker>*;

void write(line_pointer self, const std::vector<char>& frames) {
  auto& state = self->state;
  if (!state.socket || (state.tls && !state.tls->is_ready())) {
    state.waiting.insert(state.waiting.end(), frames.begin(), frames.end());
    return;
  }
  auto& buffer = self->wr_buf(*state.socket);
  if (!state.tls)
    buffer.insert(buffer.end(), frames.begin(), frames.end());
  else if (!state.tls->send({frames.data(), frames.size()}, buffer))
    return self->quit();
  self->flush(*state.socket);
}

void read(line_pointer self, const std::vector<char>& received) {
  auto& state = self->state;
  std::vector<char> plain;
  if (state.tls) {
    const bool is_well =
      state.tls->receive({received.data(), received.size()}, plain, self->wr_buf(*state.socket));
    self->flush(*state.socket);
    if (!is_well) return self->quit();
    if (state.tls->is_ready() && !state.waiting.empty())
      write(self, std::exchange(state.waiting, {}));
  }
  auto frames = state.cutter.take(state.tls ? plain : received);
  if (!frames) return self->quit();
  if (!frames->empty()) self->send(state.owner, frames_received{std::move(*frames)});
}

void open(line_pointer self, int fd) {
  auto& state = self->state;
  auto scribe = make_link_scribe(self->system().middleman().backend(), fd);
  state.socket = scribe->hdl();
  self->add_scribe(std::move(scribe));
  self->configure_read(*state.socket, io::receive_policy::at_most(line_read_bytes));
  if (state.tls)
    read(self, {}); // a client speaks first
  else
    write(self, std::exchange(state.waiting, {}));
}

caf::behavior remote_line(line_pointer self, int fd, const remote::line_end& owner,
                          const tls_context& tls) {
  make_safe(self);
  self->state.owner = owner;
  if (tls) self->state.tls.emplace(tls, tls_session::side::client);
  self->monitor(owner);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  self->send(self, open_line{});
  return {
    [=](open_line) { open(self, fd); },
    [=](const frames_to_send& news) { write(self, news.frames); },
    [=](const io::new_data_msg& news) { read(self, news.buf); },
    [=](const io::connection_closed_msg&) {
      self->quit(caf::exit_reason::remote_link_unreachable);
    },
  };
}

struct remote_dialer_state {
  static inline const char* name = "remote_dialer";
};
using remote_dialer_pointer = connector_handle::stateful_pointer<remote_dialer_state>;

struct dial_terms {
  client_id client;
  std::chrono::milliseconds limit;
  remote::credentials who;
  tls_context tls;
  name_server_handle name_server; ///< the last that was dialled
};

/// The line to an address. The one who gets it must be there first, so it is made later.
caf::expected<remote::line_maker> dial_line(caf::actor_system& system, const std::string& address,
                                            const dial_terms& terms) {
  const auto target = parse_address(address);
  if (!target) return target.error();
  const auto socket = dial(*target, terms.limit);
  if (!socket) return socket.error();
  return remote::line_maker{[&system, fd = *socket, tls = terms.tls](const remote::line_end& to) {
    return caf::actor_cast<remote::line_handle>(
      system.middleman().spawn_broker(remote_line, fd, to, tls));
  }};
}

/// Dials, answers, and ends.
connector_handle::behavior_type remote_dialer(remote_dialer_pointer self, const dial_terms& terms) {
  make_safe(self);
  return {
    [=](const connect_name_server& to) -> caf::result<name_server_link> {
      self->quit();
      const auto line = dial_line(self->system(), to.address, terms);
      if (!line) return line.error();
      return name_server_link{remote::spawn_remote_name_server(self->system(), *line, terms.who)};
    },
    [=](const connect_broker& to) -> caf::result<broker_link> {
      self->quit();
      const auto line = dial_line(self->system(), to.address, terms);
      if (!line) return line.error();
      return broker_link{remote::spawn_remote_broker(
        self->system(), {terms.client, to.address, terms.name_server, *line, terms.who})};
    },
    [=](const connect_controller&) -> caf::result<controller_link> {
      self->quit();
      return make_error(errc::not_supported, "controllers use the native link");
    },
  };
}

/// Knows who stands for servers in this process, and ends them with itself.
struct remote_connector_state {
  static inline const char* name = "remote_connector";
  dial_terms terms;
  std::map<caf::actor_addr, caf::actor> servers;
};
using remote_connector_pointer = connector_handle::stateful_pointer<remote_connector_state>;

template <class Link, class Request>
caf::result<Link> connect(remote_connector_pointer self, const Request& to) {
  auto promise = self->make_response_promise<Link>();
  self->request(self->spawn<caf::detached>(remote_dialer, self->state.terms), caf::infinite, to)
    .then(
      [=](const Link& link) mutable {
        self->monitor(link.handle);
        self->state.servers.emplace(link.handle.address(),
                                    caf::actor_cast<caf::actor>(link.handle));
        if constexpr (std::is_same_v<Link, name_server_link>)
          self->state.terms.name_server = link.handle;
        promise.deliver(link);
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

connector_handle::behavior_type remote_connector(remote_connector_pointer self, dial_terms terms) {
  make_safe(self);
  self->state.terms = std::move(terms);
  self->set_down_handler(
    [=](const caf::down_msg& down) { self->state.servers.erase(down.source); });
  self->set_exit_handler([=](const caf::exit_msg& message) {
    for (const auto& [address, server] : self->state.servers)
      self->send_exit(server, message.reason);
    self->state = {}; // a handle that outlives the system can keep its end waiting
    self->quit(message.reason);
  });
  return {
    [=](const connect_name_server& to) { return connect<name_server_link>(self, to); },
    [=](const connect_broker& to) { return connect<broker_link>(self, to); },
    [](const connect_controller&) -> caf::result<controller_link> {
      return make_error(errc::not_supported, "controllers use the native link");
    },
  };
}

} // namespace

caf::expected<connector_handle> spawn_remote_connector(caf::actor_system& system,
                                                       const client_config& config,
                                                       const client_id& client) {
  dial_terms terms{client, config.connect_timeout, {config.access_key, config.secret_key}, {}, {}};
  if (config.use_tls) {
    auto context = tls_client_context(config.tls_trust_cert_path);
    if (!context) return context.error();
    terms.tls = std::move(*context);
  }
  return system.spawn(remote_connector, std::move(terms));
}

} // namespace cafmq

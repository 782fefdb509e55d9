#include "runtime/net/remote_connector_actor.hpp"

#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/detail/socket_guard.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "actors/client/remoting/remoting_connector_actor.hpp"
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
using remote_dialer_pointer = remote::dialer_handle::stateful_pointer<remote_dialer_state>;

/// Dials, answers, and ends. The owner of the line must exist first, so the line is made later.
remote::dialer_handle::behavior_type
remote_dialer(remote_dialer_pointer self, std::chrono::milliseconds limit, const tls_context& tls) {
  make_safe(self);
  return {[=](const remote::dial_line& to) -> caf::result<remote::line_dialed> {
    self->quit();
    const auto target = parse_address(to.address);
    if (!target) return target.error();
    const auto socket = dial(*target, limit);
    if (!socket) return socket.error();
    // Closes the socket if the client stops before it makes the line.
    const auto guard = std::make_shared<caf::detail::socket_guard>(*socket);
    return remote::line_dialed{
      [&system = self->system(), guard, tls](const remote::line_end& owner) {
        return caf::actor_cast<remote::line_handle>(
          system.middleman().spawn_broker(remote_line, guard->release(), owner, tls));
      }};
  }};
}

} // namespace

caf::expected<connector_handle> spawn_remote_connector(caf::actor_system& system,
                                                       const client_config& config,
                                                       const client_id& client) {
  tls_context tls;
  if (config.use_tls) {
    auto context = tls_client_context(config.tls_trust_cert_path);
    if (!context) return context.error();
    tls = std::move(*context);
  }
  const auto dialer = [&system, limit = config.connect_timeout, tls] {
    return system.spawn<caf::detached>(remote_dialer, limit, tls);
  };
  return remote::spawn_remoting_connector(system,
                                          {client, {config.access_key, config.secret_key}, dialer});
}

} // namespace cafmq

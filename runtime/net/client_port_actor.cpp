#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/detail/socket_guard.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <sys/socket.h>
#include <utility>
#include <vector>

#include "actors/gateway/grpc/grpc_session_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/net/link_doorman.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/refusal_log.hpp"
#include "runtime/net/tls_session.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

namespace io = caf::io;
using gateway::client_input;
using gateway::client_output;

/// A reminder to a connection: has its client said anything?
struct look_at_client {};

/// To a connection: the server stops. To the acceptor: the connections have had their time.
struct stop_serving {};

/// A client that has just come; its socket is closed if nobody takes it.
struct new_client {
  std::shared_ptr<caf::detail::socket_guard> socket;
};

/// A port that is listened to already.
struct more_clients {
  int listener = -1;
};

} // namespace

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::look_at_client)
CAFMQ_LOCAL_MESSAGE(cafmq::stop_serving)
CAFMQ_LOCAL_MESSAGE(cafmq::new_client)
CAFMQ_LOCAL_MESSAGE(cafmq::more_clients)

namespace cafmq {

namespace {

/// How much is read at once: little from a client that is quiet, for there may be thousands.
constexpr std::size_t read_bytes_min = 2 * 1024;
constexpr std::size_t read_bytes_max = 16 * 1024;
constexpr std::size_t large_read_bytes = 256 * 1024; // of a frame that is much longer
/// What a session works on, beyond which its client waits.
constexpr std::size_t open_bytes_max = 8 * 1024 * 1024;
/// What a client may leave unread. It gets at most so much more, as it has asked for already.
constexpr std::size_t unread_bytes_max = 64 * 1024 * 1024;
/// RocketMQ's clients send heartbeats every 30 s, and give a silent server up after 120 s.
constexpr std::chrono::seconds silence_max{120};

/// How long gRPC clients get to finish their calls when the server stops.
constexpr std::chrono::seconds stop_grace{3};

/// What the connections of a port share.
struct client_terms {
  std::shared_ptr<tls_terms> tls;
  gateway::session_maker make;
  grpc_session_maker make_grpc;
  std::mutex making; ///< the makers may have state
  refusal_log refusals;
};
using client_terms_ptr = std::shared_ptr<client_terms>;

/// One connection of a client.
struct client_connection_state {
  static inline const char* name = "client_connection";

  io::connection_handle socket;
  peer_address peer;
  gateway::client_session session; ///< null until the first request
  remoting::frame_cutter cutter;
  client_terms_ptr terms;
  std::optional<tls_session> tls; ///< the client wants encryption
  bool has_spoken = false;
  std::optional<bool> is_grpc; ///< by the first byte, after decryption
  std::size_t read_bytes = read_bytes_min;
  std::size_t open_bytes = 0;
  std::size_t unread_bytes = 0;
  bool is_halted = false;
  bool is_heard = true; ///< since the last look
};

using connection_actor = caf::stateful_actor<client_connection_state, io::broker>;
using connection_pointer = connection_actor*;

/// CAF would run each connection in the main loop.
class hosted_connection : public connection_actor {
public:
  explicit hosted_connection(caf::actor_config& config)
      : connection_actor(config), home_(*config.host) {}

  using connection_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    caf::scheduled_actor::enqueue(std::move(what), &home_);
  }

private:
  caf::execution_unit& home_;
};

/// Also wakes a peer that waits.
void hang_up(connection_pointer self) {
  ::shutdown(static_cast<int>(self->state.socket.id()), SHUT_RDWR);
  self->quit();
}

/// Reads on when there is room for what comes, and not before.
void adjust_reading(connection_pointer self) {
  auto& state = self->state;
  const bool is_full = state.open_bytes > open_bytes_max || state.unread_bytes > open_bytes_max;
  if (is_full == state.is_halted) return;
  state.is_halted = is_full;
  if (is_full)
    self->halt(state.socket);
  else
    self->trigger(state.socket);
}

void begin_tls(client_connection_state& state) {
  auto& terms = *state.terms->tls;
  const auto identity = terms.may_encrypt() ? terms.identity() : nullptr;
  if (!identity) return;
  state.tls.emplace(identity);
  // An operator's tools prove themselves with it.
  if (terms.cluster() && !terms.verifies_clients()) state.tls->invite_certificate();
}

/// What the client says, which may be encrypted. False: nobody can understand it.
bool understand(connection_pointer self, const std::vector<char>& received,
                std::vector<char>& said) {
  auto& state = self->state;
  if (!std::exchange(state.has_spoken, true) && received.front() == tls_session::first_byte) {
    begin_tls(state);
    if (!state.tls) {
      state.terms->refusals.client_refused(state.peer, "it uses TLS, which is disabled here");
      return false;
    }
  }
  if (!state.tls) {
    said = received;
    return true;
  }
  said.reserve(received.size());
  const bool is_well =
    state.tls->receive({received.data(), received.size()}, said, self->wr_buf(state.socket));
  if (!is_well && !state.tls->problem().empty())
    state.terms->refusals.client_refused(state.peer, state.tls->problem());
  if (!self->wr_buf(state.socket).empty()) self->flush(state.socket);
  return is_well;
}

/// Whether the client could use the native protocol, too.
bool is_trusted(const client_connection_state& state) {
  const auto& terms = *state.terms->tls;
  if (terms.policy().refusal_without_certificate(state.peer).empty()) return true;
  const auto certificate = state.tls ? state.tls->peer_certificate() : nullptr;
  return certificate && terms.cluster()
         && state.tls->is_client_trusted_by(*terms.cluster()->current())
         && terms.policy().refusal_with_certificate(state.peer, names_of(*certificate)).empty();
}

gateway::client_transport transport_of(const client_connection_state& state) {
  using transport = gateway::client_transport;
  if (!state.tls) return transport::clear_text;
  return state.terms->tls->verifies_clients() ? transport::certified : transport::encrypted;
}

gateway::client_place place_of(const client_connection_state& state) {
  gateway::client_place place;
  place.address = state.peer.ipv4;
  place.port = state.peer.port;
  place.is_trusted = is_trusted(state);
  place.host = state.peer.host;
  place.transport = transport_of(state);
  return place;
}

void open_session(connection_pointer self) {
  auto& state = self->state;
  const auto place = place_of(state);
  const std::lock_guard lock{state.terms->making};
  state.session =
    state.terms->make(caf::actor_cast<gateway::client_connection>(caf::actor{self}), place);
  self->monitor(state.session);
}

std::string clear_text_refusal(const tls_terms& terms, const char* advice) {
  if (!terms.verifies_clients()) return std::string{"this server requires TLS: "} + advice;
  return "this server requires TLS and a client certificate (node.tlsServerTrustCertPath)";
}

/// A gRPC session does its own framing.
void take_grpc_bytes(connection_pointer self, std::vector<char> said) {
  auto& state = self->state;
  auto& terms = *state.terms;
  if (said.empty()) return;
  if (!terms.make_grpc) {
    terms.refusals.client_refused(state.peer, "it uses gRPC, which only name servers serve");
    return hang_up(self);
  }
  if (!state.session) {
    std::string refusal;
    if (!state.tls && terms.tls->must_encrypt()) {
      refusal = clear_text_refusal(*terms.tls, "turn it on in the client's configuration");
      terms.refusals.client_refused(state.peer, refusal);
    }
    const auto place = place_of(state);
    const std::lock_guard lock{terms.making};
    state.session = terms.make_grpc(caf::actor_cast<gateway::client_connection>(caf::actor{self}),
                                    place, transport_of(state), refusal);
    self->monitor(state.session);
  }
  state.open_bytes += said.size();
  self->send(state.session, client_input{std::move(said)});
  adjust_reading(self);
}

void take_output(connection_pointer self, client_output& output);

/// Answers each request of a client that should have used TLS, so that it can say why it fails.
void refuse_clear_text(connection_pointer self, std::span<const char> frames) {
  auto& state = self->state;
  const auto reason =
    clear_text_refusal(*state.terms->tls, "set useTLS=true, or -Dtls.enable=true in Java");
  state.terms->refusals.client_refused(state.peer, reason);
  remoting::command_reader reader;
  client_output output;
  while (!frames.empty()) {
    const auto request = reader.read(frames);
    if (!request) return hang_up(self);
    if (!request->is_oneway() && !request->is_answer())
      remoting::append_answer(output.frames, {request->format, request->opaque},
                              {remoting::response_code::no_permission, reason});
    frames = frames.subspan(request->frame_bytes);
  }
  take_output(self, output);
}

void take_bytes(connection_pointer self, const std::vector<char>& received) {
  auto& state = self->state;
  state.is_heard = true;
  std::vector<char> said;
  if (!understand(self, received, said)) return hang_up(self);
  if (!state.is_grpc && !said.empty()) state.is_grpc = said.front() == gateway::grpc::first_byte;
  if (state.is_grpc.value_or(false)) {
    if (received.size() >= state.read_bytes && state.read_bytes < large_read_bytes)
      self->configure_read(state.socket, io::receive_policy::at_most(state.read_bytes *= 2));
    return take_grpc_bytes(self, std::move(said));
  }
  auto frames = state.cutter.take(said);
  if (!frames) {
    log::warn("client-not-understood", "the client at ", state.peer.host, ":", state.peer.port,
              " is disconnected: ", sentence(frames.error()));
    return hang_up(self);
  }
  const bool is_large = state.cutter.missing() > read_bytes_max;
  if (received.size() >= state.read_bytes && state.read_bytes < read_bytes_max)
    state.read_bytes *= 2;
  self->configure_read(state.socket,
                       io::receive_policy::at_most(is_large ? large_read_bytes : state.read_bytes));
  if (frames->empty()) return;
  if (!state.tls && state.terms->tls->must_encrypt()) return refuse_clear_text(self, *frames);
  if (!state.session) open_session(self);
  state.open_bytes += frames->size() + state.cutter.count() * gateway::request_overhead;
  self->send(state.session, client_input{std::move(*frames)});
  adjust_reading(self);
}

void take_output(connection_pointer self, client_output& output) {
  auto& state = self->state;
  state.open_bytes -= std::min(state.open_bytes, output.settled_bytes);
  if (!output.frames.empty()) {
    const auto unread = state.unread_bytes += output.frames.size();
    if (state.unread_bytes > unread_bytes_max) {
      log::warn("client-disconnected", "the client at ", state.peer.host, ":", state.peer.port,
                " is disconnected, because it is not reading: ", state.unread_bytes,
                " bytes are waiting for it");
      return hang_up(self);
    }
    auto& buffer = self->wr_buf(state.socket);
    if (state.tls && !state.tls->send({output.frames.data(), output.frames.size()}, buffer))
      return hang_up(self);
    if (state.tls)
      output.frames.clear();
    else if (buffer.empty())
      buffer = std::move(output.frames);
    else
      buffer.insert(buffer.end(), output.frames.begin(), output.frames.end());
    state.unread_bytes = 0; // what cannot be written at once stays in the buffer, or is told of
    self->flush(state.socket);
    if (!buffer.empty()) state.unread_bytes = unread;
  }
  adjust_reading(self);
}

caf::behavior client_connection(connection_pointer self, io::scribe_ptr scribe,
                                client_terms_ptr terms) {
  make_safe(self);
  const auto socket = scribe->hdl();
  self->add_scribe(std::move(scribe)); // here, because the acceptor runs in another thread
  auto& state = self->state;
  state.terms = std::move(terms);
  state.socket = socket;
  state.peer = peer_of(static_cast<int>(socket.id()));
  self->set_down_handler([=](const caf::down_msg&) { hang_up(self); });
  self->ack_writes(socket, true);
  self->configure_read(socket, io::receive_policy::at_most(state.read_bytes));
  return {
    [=](const io::new_data_msg& news) { take_bytes(self, news.buf); },
    [=](client_output& output) { take_output(self, output); },
    [=](const io::data_transferred_msg& news) {
      self->state.unread_bytes = news.remaining;
      self->state.is_heard = true;
      adjust_reading(self);
    },
    [=](const io::connection_closed_msg&) { self->quit(); },
    [=](stop_serving) {
      if (self->state.session && self->state.is_grpc.value_or(false))
        self->send(self->state.session, client_input{{}, {}, true});
      else
        self->quit();
    },
    [=](look_at_client) {
      if (!std::exchange(self->state.is_heard, false)) hang_up(self);
    },
  };
}

/// Gives sockets to the acceptor.
socket_taker taker_for(const caf::actor& to) {
  return [to = caf::actor_cast<caf::actor_addr>(to)](int socket) {
    const new_client news{std::make_shared<caf::detail::socket_guard>(socket)};
    if (const auto acceptor = caf::actor_cast<caf::actor>(to)) caf::anon_send(acceptor, news);
  };
}

caf::actor spawn_connection(io::network::multiplexer& loop, int socket,
                            const client_terms_ptr& terms) {
  caf::actor_config config{&loop};
  caf::detail::init_fun_factory<connection_actor, decltype(&client_connection)> factory;
  config.init_fun =
    factory(&client_connection, make_link_scribe(loop, socket, writing::at_once), terms);
  return loop.system().spawn_impl<hosted_connection, caf::no_spawn_options>(config);
}

/// The connections of a port, spread over the loops.
class connection_table {
public:
  struct entry {
    caf::actor connection;
    std::size_t loop = 0;
  };

  explicit connection_table(caf::actor_system& system) : loops_(client_loops(system)) {
    if (loops_.empty()) loops_.push_back(&system.middleman().backend());
    counts_.resize(loops_.size());
  }

  caf::actor open(int socket, const client_terms_ptr& terms) {
    const auto loop = static_cast<std::size_t>(std::ranges::min_element(counts_) - counts_.begin());
    auto connection = spawn_connection(*loops_[loop], socket, terms);
    ++counts_[loop];
    entries_.emplace(connection.address(), entry{connection, loop});
    return connection;
  }

  void forget(const caf::actor_addr& connection) {
    if (const auto found = entries_.extract(connection)) --counts_[found.mapped().loop];
  }

  const std::map<caf::actor_addr, entry>& all() const { return entries_; }

private:
  std::vector<io::network::multiplexer*> loops_;
  std::vector<std::size_t> counts_; // by loop
  std::map<caf::actor_addr, entry> entries_;
};

/// Knows all connections: it looks after the silent ones, and ends them with itself.
caf::behavior client_acceptor(io::broker* self, const client_terms_ptr& terms) {
  make_safe(self);
  const auto lines = std::make_shared<connection_table>(self->system());
  const auto ending = std::make_shared<std::optional<caf::error>>();
  self->set_down_handler([=](const caf::down_msg& down) {
    lines->forget(down.source);
    if (*ending && lines->all().empty()) self->quit(**ending);
  });
  // Anonymous: an I/O broker that has ended keeps its unread messages, and so their senders.
  self->set_exit_handler([=](const caf::exit_msg& message) {
    if (lines->all().empty()) return self->quit(message.reason);
    *ending = message.reason;
    for (const auto& [address, line] : lines->all())
      caf::anon_send(line.connection, stop_serving{});
    self->delayed_anon_send(self, stop_grace, stop_serving{});
  });
  self->delayed_send(self, silence_max, look_at_client{});
  return {
    [=](const new_client& news) {
      if (!*ending) self->monitor(lines->open(news.socket->release(), terms));
    },
    [=](stop_serving) {
      for (const auto& [address, line] : lines->all())
        caf::anon_send(line.connection, caf::exit_msg{self->address(), **ending});
      self->quit(**ending);
    },
    [=](const more_clients& port) {
      auto& backend =
        dynamic_cast<io::network::default_multiplexer&>(self->system().middleman().backend());
      const auto take = taker_for(caf::actor{self});
      self->add_doorman(
        caf::make_counted<link_doorman>(backend, port.listener, port_guests{take, {}, false}));
    },
    [=](look_at_client look) {
      for (const auto& [address, line] : lines->all())
        self->send(line.connection, look);
      self->delayed_send(self, silence_max, look);
    },
  };
}

} // namespace

client_port make_client_port(caf::actor_system& system, std::shared_ptr<tls_terms> tls,
                             gateway::session_maker make, grpc_session_maker make_grpc) {
  client_port result;
  auto terms = std::make_shared<client_terms>();
  terms->tls = std::move(tls);
  terms->make = std::move(make);
  terms->make_grpc = std::move(make_grpc);
  result.acceptor = system.middleman().spawn_broker(client_acceptor, std::move(terms));
  result.take = taker_for(result.acceptor);
  return result;
}

caf::error open_more(const client_port& port, const std::string& bind_address,
                     std::uint16_t number) {
  const auto listener = io::network::new_tcp_acceptor_impl(number, bind_address.c_str(), true);
  if (!listener)
    return make_error(errc::io_error, "port " + std::to_string(number) + " of " + bind_address
                                        + " cannot be opened");
  caf::anon_send(port.acceptor, more_clients{*listener});
  return {};
}

} // namespace cafmq

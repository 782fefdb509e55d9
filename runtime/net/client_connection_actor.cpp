#include "runtime/net/client_connection_actor.hpp"

#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "actors/gateway/grpc/grpc_session_actor.hpp"
#include "actors/gateway/remoting/request_limits.hpp"
#include "actors/rules/client_cut_off.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/append_bytes.hpp"
#include "messages/lag.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/codes.hpp"
#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"
#include "runtime/net/basp_scribe.hpp"
#include "runtime/net/client_connection_state_actor.hpp"
#include "runtime/net/client_reading_actor.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/site_forwarder_actor.hpp"
#include "runtime/system/event_loop.hpp"

namespace cafmq {

// To a connection.
struct connection_evicted {};
struct connection_displaced {};
struct permit_returned {};
struct handshake_due {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::connection_evicted)
CAFMQ_LOCAL_MESSAGE(cafmq::connection_displaced)
CAFMQ_LOCAL_MESSAGE(cafmq::permit_returned)
CAFMQ_LOCAL_MESSAGE(cafmq::handshake_due)

namespace cafmq {

namespace {

namespace io = caf::io;
using gateway::client_input;
using gateway::client_output;

/// What a session works on, beyond which its client waits.
constexpr std::size_t open_bytes_max = std::size_t{8} * 1024 * 1024;
/// What a client may leave unread. It gets at most so much more, as it has asked for already.
constexpr std::size_t unread_bytes_max = std::size_t{64} * 1024 * 1024;
/// In place of `open_bytes_max`, while the node's memory budget is tight.
constexpr std::size_t tight_open_bytes_max = std::size_t{2} * 1024 * 1024;
/// Requests with large responses that are served at once.
constexpr std::size_t permits_max = 4;

using connection_actor = caf::stateful_actor<client_connection_state, io::broker>;
using connection_pointer = connection_actor*;

/// CAF would run each connection in the main loop.
class hosted_connection : public connection_actor {
public:
  explicit hosted_connection(caf::actor_config& config)
      : connection_actor(config), home_(*config.host) {}

  using connection_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): that of a broker would choose the main loop
    caf::scheduled_actor::enqueue(std::move(what), &home_);
  }

private:
  caf::execution_unit& home_;
};

/// Also wakes a peer that waits.
void hang_up(connection_pointer self) {
  abort_link(*self->state.scribe);
  self->quit();
}

/// Strangers can cause these lines, so they are limited.
std::optional<std::string> disconnection_line(connection_pointer self, const std::string& reason) {
  const auto& peer = self->state.peer;
  return self->state.terms->refusals.admit(
    peer.host,
    "the client at " + peer.host + ":" + std::to_string(peer.port) + " is disconnected" + reason,
    self->clock().now());
}

void disconnect(connection_pointer self, const std::string& reason) {
  if (const auto line = disconnection_line(self, ", because " + reason))
    log::warn("client-disconnected", *line);
  hang_up(self);
}

void disconnect_unreadable(connection_pointer self, const caf::error& why) {
  if (const auto line = disconnection_line(self, ": " + sentence(why)))
    log::warn("client-not-understood", *line);
  hang_up(self);
}

void evict(connection_pointer self) {
  disconnect(self, "all clients together hold more than "
                     + std::to_string(self->state.terms->memory->bytes_max())
                     + " bytes (node.clientMemoryBytes), and it is among the largest");
}

void displace(connection_pointer self) {
  disconnect(self, "it is not authenticated or exceeds its user's share, and the node has too many "
                   "connections; the limit is "
                     + std::to_string(self->state.terms->memory->connections_max())
                     + " (node.clientMemoryBytes)");
}

/// A function for any thread, which does not keep the connection alive.
template <class Message>
auto notifier(connection_pointer self) {
  return [address = self->address()](auto...) {
    if (const auto connection = caf::actor_cast<caf::actor>(address))
      caf::anon_send(connection, Message{});
  };
}

void pass_to_session(connection_pointer self, std::vector<char> frames,
                     std::shared_ptr<const void> permit = {}) {
  self->send(self->state.session, client_input{std::move(frames),
                                               {},
                                               false,
                                               std::move(permit),
                                               self->clock().now(),
                                               self->state.backlog.wait()});
}

void grant_permits(connection_pointer self) {
  auto& state = self->state;
  while (!state.awaiting_permit.empty() && state.permits < permits_max
         && state.unread_bytes <= open_bytes_max) {
    ++state.permits;
    pass_to_session(self, std::move(state.awaiting_permit.front()),
                    {nullptr, notifier<permit_returned>(self)});
    state.awaiting_permit.pop_front();
  }
}

/// Reads on when there is room for what comes, and not before.
void adjust_reading(connection_pointer self) {
  auto& state = self->state;
  const auto output_bytes =
    state.unread_bytes == 0 ? 0 : std::max(state.unread_bytes, write_buffer_bytes(*state.scribe));
  if (!state.memory.resize(state.cutter.waiting() + state.open_bytes + output_bytes
                           + state.read_bytes + state.heartbeat_bytes))
    return evict(self);
  grant_permits(self);
  const auto room = state.terms->memory->is_tight() ? tight_open_bytes_max : open_bytes_max;
  const bool is_full =
    state.open_bytes > room || state.unread_bytes > room || client_reading::pause_for_links(self);
  if (is_full == state.is_halted) return;
  state.is_halted = is_full;
  if (is_full)
    self->halt(state.socket);
  else
    self->trigger(state.socket);
}

/// What the client says, which may be encrypted. False: nobody can understand it.
bool understand(connection_pointer self, const std::vector<char>& received,
                std::vector<char>& said) {
  auto& state = self->state;
  if (!std::exchange(state.has_spoken, true) && received.front() == tls_session::first_byte
      && !state.begin_tls(*state.terms->tls)) {
    state.terms->refusals.client_refused(state.peer, "it uses TLS, which is disabled here");
    return false;
  }
  if (!state.tls) {
    append_bytes(said, received);
    return true;
  }
  const bool is_well =
    state.tls->receive({received.data(), received.size()}, said, self->wr_buf(state.socket));
  if (!is_well && !state.tls->problem().empty())
    state.terms->refusals.client_refused(state.peer, state.tls->problem());
  if (!self->wr_buf(state.socket).empty()) self->flush(state.socket);
  return is_well;
}

gateway::client_place place_of(const client_connection_state& state) {
  auto place = state.place(*state.terms->tls);
  place.memory = state.account;
  return place;
}

gateway::client_connection connection_of(connection_pointer self) {
  return caf::actor_cast<gateway::client_connection>(caf::actor{self});
}

void open_session(connection_pointer self) {
  auto& state = self->state;
  const auto& terms = *state.terms;
  const bool is_proxied = state.site && state.site->is_for == site_greeting::purpose::proxy;
  const auto& make = state.is_learner()                     ? terms.sites.make_follower
                     : is_proxied && terms.sites.make_proxy ? terms.sites.make_proxy
                                                            : terms.make;
  state.has_proxy_session =
    &make == &terms.sites.make_proxy || terms.sites.forwarded_as == site_greeting::purpose::proxy;
  const auto place = place_of(state);
  const std::lock_guard lock{state.terms->making};
  state.session = make(connection_of(self), place);
  self->monitor(state.session);
}

void pass_bytes(connection_pointer self, std::vector<char> said) {
  self->state.open_bytes += said.size();
  pass_to_session(self, std::move(said));
  adjust_reading(self);
}

/// False: the client is served here. One that was passed on already is not passed back.
bool forward_to_other_site(connection_pointer self) {
  auto& state = self->state;
  const auto& sites = state.terms->sites;
  if (state.session || !sites.forwarding || !sites.forwarding->is_on() || state.stays_in_site()
      || state.lacks_tls(*state.terms->tls) || !state.refusal_by_address(*state.terms->tls).empty())
    return state.is_forwarded;
  if (state.site) return hang_up(self), true;
  state.session = spawn_site_forwarder(self->system(), connection_of(self),
                                       {sites.forwarded_as, state.peer, place_of(state).transport},
                                       sites.dialer, sites.forwarding);
  self->monitor(state.session);
  return state.is_forwarded = true;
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
    const auto refusal =
      state.lacks_tls(*terms.tls)
        ? clear_text_refusal(*terms.tls, "turn it on in the client's configuration")
        : state.refusal_by_address(*terms.tls);
    if (!refusal.empty()) terms.refusals.client_refused(state.peer, refusal);
    const auto place = place_of(state);
    const std::lock_guard lock{terms.making};
    state.session = terms.make_grpc(connection_of(self), place, place.transport, refusal);
    self->monitor(state.session);
  }
  pass_bytes(self, std::move(said));
}

void take_output(connection_pointer self, client_output& output);

/// The other node says no more until it has the response.
void take_greeting(connection_pointer self, std::vector<char>& said) {
  auto& state = self->state;
  if (said.empty() || (said.back() != '\n' && said.size() <= site_greeting::bytes_max)) return;
  const auto peer = state.peer;
  auto refusal = state.greet(*state.terms->tls, {said.data(), said.size()});
  if (!state.terms->sites.make_follower) refusal = "this port serves no other site";
  said.clear();
  if (!refusal.empty()) state.terms->refusals.native_refused(peer, refusal);
  if (refusal.empty() && state.is_learner()) state.account->mark_authenticated("other site");
  const auto text = refusal.empty() ? std::string{link_accepted} : link_refusal(refusal);
  client_output output{{text.begin(), text.end()}, 0, !refusal.empty()};
  take_output(self, output);
}

/// Answers each request of a client that is not served, so that it can say why it fails. With
/// `passes_routes`, returns the requests for routes instead: RocketMQ's clients hide why they got
/// no route, but show why a broker refuses them.
gateway::admitted_frames refuse_requests(connection_pointer self, std::span<const char> frames,
                                         const std::string& reason, bool passes_routes) {
  remoting::command_reader reader;
  client_output output;
  gateway::admitted_frames passed;
  while (!frames.empty()) {
    const auto request = reader.read(frames);
    if (!request) return hang_up(self), gateway::admitted_frames{};
    if (passes_routes && !request->is_answer()
        && request->code == static_cast<int>(remoting::request_code::get_topic_route)) {
      const auto frame = frames.first(request->frame_bytes);
      append_bytes(passed.frames, frame);
      ++passed.count;
    } else if (!request->is_oneway() && !request->is_answer() && !must_hide_refusal(*request)) {
      remoting::append_answer(output.frames, {request->format, request->opaque},
                              {remoting::response_code::no_permission, reason});
    }
    frames = frames.subspan(request->frame_bytes);
  }
  if (passed.count == 0 || !output.frames.empty())
    self->state.terms->refusals.client_refused(self->state.peer, reason);
  take_output(self, output);
  return passed;
}

void take_frames(connection_pointer self, std::vector<char> frames) {
  auto& state = self->state;
  auto screened = gateway::screen_requests(std::move(frames));
  if (!screened) return disconnect_unreadable(self, screened.error());
  state.heartbeat_bytes = std::max(state.heartbeat_bytes, screened->heartbeat_bytes);
  const auto& tls = *state.terms->tls;
  if (!state.address_refusal) state.address_refusal = state.refusal_by_address(tls);
  for (auto& part : screened->admitted) {
    if (state.lacks_tls(tls))
      part = refuse_requests(
        self, part.frames, clear_text_refusal(tls, "set useTLS=true, or -Dtls.enable=true in Java"),
        false);
    else if (!state.address_refusal->empty())
      part = refuse_requests(self, part.frames, *state.address_refusal, true);
    if (part.frames.empty()) continue;
    if (!state.session) open_session(self);
    state.open_bytes += part.frames.size() + part.count * gateway::request_overhead;
    if (part.has_large_response)
      state.awaiting_permit.push_back(std::move(part.frames));
    else
      pass_to_session(self, std::move(part.frames));
    grant_permits(self);
  }
  if (screened->refusal)
    audit::refusal(self->clock().now(), {{}, state.peer.host, state.peer.port}, screened->refusal);
  client_output refusals{std::move(screened->responses)};
  take_output(self, refusals);
}

void take_bytes(connection_pointer self, const std::vector<char>& received) {
  auto& state = self->state;
  state.is_heard = true;
  state.last_read_bytes = received.size();
  // Room for the whole frame saves copying it, and is in proportion to what has arrived.
  const auto expected = std::clamp(state.cutter.missing(), received.size(), 8 * received.size());
  // A TLS record of up to 16 KiB may have begun in the last read.
  const auto completed_record = state.tls && received.size() > 16'384 ? 16'384U : 0U;
  auto& said = state.cutter.input(expected + completed_record);
  if (!understand(self, received, said)) return hang_up(self);
  if (state.is_site_link && !state.site) return take_greeting(self, said);
  if (!state.take_direct_frame(said)) return;
  if (!said.empty() && forward_to_other_site(self)) {
    if (state.is_forwarded) pass_bytes(self, std::exchange(said, {}));
    return;
  }
  if (!state.is_grpc && !said.empty())
    state.is_grpc = !state.is_learner() && said.front() == gateway::grpc::first_byte;
  if (state.is_grpc.value_or(false)) {
    client_reading::size_next_read(self, received.size(), client_reading::grpc_read_limit(state));
    return take_grpc_bytes(self, std::exchange(said, {}));
  }
  auto frames = state.cutter.take({});
  if (!frames) return disconnect_unreadable(self, frames.error());
  client_reading::size_next_read(self, received.size(), client_reading::frame_read_limit(state));
  if (frames->empty()) return adjust_reading(self);
  take_frames(self, std::move(*frames));
}

void begin_handshake(connection_pointer self) {
  if (const auto hello = std::exchange(self->state.hello, {}); !hello.empty())
    take_bytes(self, hello);
}

/// The response to a TLS hello costs as much as a hundred sends, so connected clients and the other
/// site go first. The socket is still read: a client that gives up meanwhile costs no handshake.
void take_or_defer(connection_pointer self, const std::vector<char>& received) {
  auto& state = self->state;
  if (state.hello.empty()) {
    auto* loop = state.has_spoken || state.is_site_link ? nullptr : event_loop::current();
    if (loop == nullptr || received.front() != tls_session::first_byte)
      return take_bytes(self, received);
    loop->defer(notifier<handshake_due>(self));
  }
  append_bytes(state.hello, received);
  if (state.hello.size() > client_reading::read_bytes_max) begin_handshake(self);
}

/// Takes the PROXY header off the first bytes, if there is one.
void take_start(connection_pointer self, std::vector<char>& start,
                const std::vector<char>& received) {
  using enum proxy_header::kind;
  auto& state = self->state;
  append_bytes(start, received);
  const auto header = read_proxy_header({start.data(), start.size()});
  if (header.state == incomplete) return;
  if (header.state != absent) {
    const bool is_listed = state.terms->tls->policy().is_balancer(state.peer);
    if (!is_listed || header.state == malformed) {
      state.terms->refusals.client_refused(
        state.peer, is_listed
                      ? "its PROXY header is malformed or too long"
                      : "it sends a PROXY header, but is not in node.proxyProtocolAddresses");
      return hang_up(self);
    }
    state.peer = peer_behind(state.peer, header);
  }
  if (header.bytes == start.size()) return state.start.reset();
  const auto mark = link_mark::read(start[header.bytes]);
  state.is_site_link = mark.kind == link_kind::site;
  state.site_version = mark.version;
  const std::vector<char> rest{start.begin() + static_cast<std::ptrdiff_t>(header.bytes)
                                 + (state.is_site_link ? 1 : 0),
                               start.end()};
  state.start.reset();
  if (!rest.empty()) take_or_defer(self, rest);
}

void take_output(connection_pointer self, client_output& output) {
  auto& state = self->state;
  output.charge = nullptr;
  state.open_bytes -= std::min(state.open_bytes, output.settled_bytes);
  if (!output.frames.empty()) {
    const auto unread = state.unread_bytes += output.frames.size();
    if (unread > unread_bytes_max)
      return disconnect(self, "it is not reading: " + std::to_string(unread)
                                + " bytes are waiting for it");
    if (state.account->is_evicted()) return evict(self);
    auto& buffer = self->wr_buf(state.socket);
    if (state.tls && !state.tls->send({output.frames.data(), output.frames.size()}, buffer))
      return hang_up(self);
    if (state.tls)
      output.frames.clear();
    else if (buffer.empty())
      buffer = std::move(output.frames);
    else
      append_bytes(buffer, output.frames);
    self->flush(state.socket);
    if (buffer.empty()) state.unread_bytes = bytes_being_written(*state.scribe);
  }
  if (output.is_last) return hang_up(self);
  adjust_reading(self);
}

/// A proxy's session ends by itself. That of a broker gets a moment to refuse the open polls.
void begin_stopping(connection_pointer self) {
  constexpr std::chrono::milliseconds last_responses_wait{300};
  const auto& state = self->state;
  const bool drains = state.has_proxy_session || (state.session && state.is_grpc.value_or(false));
  if (!drains
      && (!state.session || state.is_learner() || state.open_bytes + state.heartbeat_bytes == 0))
    return self->quit(client_cut_off());
  self->send(state.session, client_input{{}, {}, true});
  if (!drains)
    self->delayed_send(self, last_responses_wait, caf::exit_msg{self->address(), client_cut_off()});
}

caf::behavior client_connection(connection_pointer self, io::scribe_ptr scribe,
                                client_terms_ptr terms) {
  make_safe(self);
  const auto socket = scribe->hdl();
  self->state.scribe = scribe;
  self->add_scribe(std::move(scribe)); // here, because the acceptor runs in another thread
  auto& state = self->state;
  state.terms = std::move(terms);
  state.socket = socket;
  state.peer = peer_of(basp_scribe::socket_of(socket));
  state.account = std::make_shared<gateway::memory_account>(state.terms->memory,
                                                            notifier<connection_evicted>(self));
  state.account->count_connection(state.peer.host, notifier<connection_displaced>(self));
  state.memory = gateway::memory_lease{state.account};
  self->set_down_handler([=](const caf::down_msg&) { hang_up(self); });
  self->ack_writes(socket, true);
  self->configure_read(socket, io::receive_policy::at_most(state.read_bytes));
  return {
    [=](io::new_data_msg& notification) {
      if (self->state.terms->tls->send_timeout().count() > 0)
        self->state.backlog.note_read(notification.buf.size(),
                                      has_unread_bytes(*self->state.scribe), self->clock().now());
      auto& start = self->state.start;
      start ? take_start(self, *start, notification.buf) : take_or_defer(self, notification.buf);
    },
    [=](handshake_due) { begin_handshake(self); },
    [=](read_pause_over) {
      self->state.has_pause_timer = false;
      self->state.last_read_bytes = 0;
      adjust_reading(self);
    },
    [=](connection_evicted) { evict(self); },
    [=](connection_displaced) { displace(self); },
    [=](permit_returned) {
      --self->state.permits;
      grant_permits(self);
    },
    [=](client_output& output) { take_output(self, output); },
    [=](const io::data_transferred_msg& notification) {
      self->state.unread_bytes = notification.remaining;
      self->state.is_heard = true;
      adjust_reading(self);
    },
    [=](const io::connection_closed_msg&) { self->quit(); },
    [=](stop_serving) { begin_stopping(self); },
    [=](site_moved) {
      if (self->state.session && !self->state.is_forwarded && !self->state.stays_in_site())
        hang_up(self);
    },
    [=](look_at_client) {
      if (!std::exchange(self->state.is_heard, false)) hang_up(self);
    },
  };
}

} // namespace

caf::actor spawn_connection(io::network::multiplexer& loop, int socket,
                            const client_terms_ptr& terms) {
  caf::actor_config config{&loop};
  caf::detail::init_fun_factory<connection_actor, decltype(&client_connection)> factory;
  config.init_fun =
    factory(&client_connection, make_link_scribe(loop, socket, writing::at_once), terms);
  return loop.system().spawn_impl<hosted_connection, caf::no_spawn_options>(config);
}

} // namespace cafmq

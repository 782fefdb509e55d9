#include <algorithm>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/support/log.hpp"

namespace cafmq::gateway::grpc {

namespace {

void write_bytes(pointer self, stream_id stream, std::string message) {
  auto& session = self->state;
  if (const auto found = session.incoming.find(stream); found != session.incoming.end()) {
    found->second.written_bytes += message.size();
    return self->send(found->second.forwarder,
                      forwarded_output{found->second.stream, std::move(message)});
  }
  if (auto* room = session.transport.add_message(stream, message.size()))
    std::ranges::copy(message, room);
  send_soon(self);
}

void end_forwarding(pointer self, stream_id stream) {
  auto& session = self->state;
  if (const auto sent = session.outgoing.extract(stream))
    self->send(sent.mapped().owner, forwarded_cancel{stream});
  if (const auto got = session.incoming.extract(stream))
    session.incoming_ids.erase({got.mapped().forwarder.id(), got.mapped().stream});
}

void settle_input(session_state& session, stream_id stream) {
  if (const auto open = session.open_calls.extract(stream)) session.open_bytes -= open.mapped();
  session.receives.erase(stream);
}

/// A monitor would stay for as long as its target lives.
void quit(pointer self) {
  const auto& parts = *self->state.parts;
  parts.monitors->demonitor(self->address(), parts.name_server.address());
  for (const auto& owner : self->state.owners)
    self->demonitor(owner);
  self->state.relay->close();
  self->quit();
}

} // namespace

// -- output ---------------------------------------------------------------------------------------

void send_soon(pointer self) {
  if (!std::exchange(self->state.is_output_due, true)) self->send(self, output_due{});
}

/// The input of open calls stays unsettled, so the connection stops reading when they are many.
void send_output(pointer self) {
  auto& session = self->state;
  session.is_output_due = false;
  if (session.is_closed) return end_if_unused(self);
  const auto settled =
    session.unsettled_bytes - std::min(session.unsettled_bytes, session.open_bytes);
  session.unsettled_bytes -= settled;
  auto output = session.transport.take_output();
  if (!count_memory(self)) return;
  self->send(session.parts->client,
             client_output{std::move(output), settled, session.transport.is_over()});
  if (!session.transport.is_over()) return;
  const auto& place = session.parts->place;
  if (const auto& problem = session.transport.problem();
      !problem.empty()
      && audit::may_warn(self->clock().now(), "HTTP/2 from " + place.host, problem))
    log::warn("client-disconnected", "the gRPC client at ", place.host, ":", place.port,
              " is disconnected, because ", problem);
  close_connection(self);
}

bool is_open(pointer self, stream_id stream) {
  return stream < 0 ? self->state.incoming.contains(stream) : self->state.transport.is_open(stream);
}

std::size_t unsent_bytes(pointer self, stream_id stream) {
  const auto found = self->state.incoming.find(stream);
  return found == self->state.incoming.end() ? self->state.transport.unsent_bytes()
                                             : found->second.written_bytes;
}

caf::actor_id connection_of(pointer self, stream_id stream) {
  if (stream > 0) return self->state.is_closed ? 0 : self->id();
  const auto found = self->state.incoming.find(stream);
  return found == self->state.incoming.end() ? 0 : found->second.forwarder.id();
}

void write_to(pointer self, stream_id stream, const google::protobuf::MessageLite& message) {
  if (stream < 0) return write_bytes(self, stream, message.SerializeAsString());
  if (auto* room = self->state.transport.add_message(stream, message.ByteSizeLong()))
    message.SerializeWithCachedSizesToArray(room);
  send_soon(self);
}

void finish(pointer self, stream_id stream, call_status status, std::string_view reason) {
  auto& session = self->state;
  settle_input(session, stream);
  if (const auto found = session.incoming.find(stream); found != session.incoming.end())
    self->send(found->second.forwarder,
               forwarded_output{found->second.stream, std::string{reason}, status});
  end_forwarding(self, stream);
  session.transport.finish(stream, status, reason);
  send_soon(self);
}

// -- endings --------------------------------------------------------------------------------------

void cancel(pointer self, stream_id stream) {
  if (self->state.outgoing.contains(stream)) settle_input(self->state, stream);
  end_forwarding(self, stream);
  for (auto& [key, known] : self->state.members)
    if (known.telemetry == stream) forget_telemetry(known);
}

bool count_memory(pointer self) {
  auto& session = self->state;
  if (session.memory.resize(session.transport.held_bytes() + session.member_bytes
                            + session.kept_bytes))
    return true;
  end_session(self);
  return false;
}

/// nginx closes a connection after each call. Only one that ends with open calls is broken.
void close_connection(pointer self) {
  auto& session = self->state;
  if (std::exchange(session.is_closed, true)) return;
  session.transport.abandon();
  const auto cancelled = session.transport.take_cancelled();
  for (const auto stream : cancelled)
    cancel(self, stream);
  for (const auto& address : session.owners)
    if (const auto owner = caf::actor_cast<session_inbox>(address))
      self->send(owner, forwarder_closed{!cancelled.empty()});
  // Nothing else ends it with its node from now on.
  session.parts->monitors->monitor(self->address(), session.parts->name_server.address());
  forget_connection(self, self->id(), !cancelled.empty());
}

void end_if_unused(pointer self) {
  auto& session = self->state;
  if (!session.is_closed) return;
  if (session.members.empty() && session.incoming.empty()) return quit(self);
  session.memory.resize(session.member_bytes + session.kept_bytes);
}

void end_session(pointer self) {
  auto& session = self->state;
  for (const auto& [key, known] : std::exchange(session.members, {}))
    session.parts->clients->release(identity_of(self, key.user, key.client), self->address());
  close_connection(self);
  quit(self);
}

// -- forwarding -----------------------------------------------------------------------------------

client_identity identity_of(pointer self, const std::string& user, const client_id& client) {
  const auto& parts = *self->state.parts;
  return {user, client.value, parts.place.host, parts.transport, parts.place.is_trusted};
}

bool forward_to_owner(pointer self, const call& to) {
  auto& session = self->state;
  const auto own = session.members.lower_bound(key_of(to, {}));
  const bool is_own = own != session.members.end() && own->first.client == to.from->client
                      && own->first.user == to.from->user;
  session_inbox owner;
  if (const auto begun = session.outgoing.find(to.stream); begun != session.outgoing.end())
    owner = begun->second.owner;
  else if (!is_own)
    owner = caf::actor_cast<session_inbox>(
      session.parts->clients->owner_of(identity_of(self, to.from->user, to.from->client)));
  if (!owner || owner.id() == self->id()) return false;
  forward(self, to, owner);
  return true;
}

session_inbox claim_client(pointer self, const call& to) {
  auto& clients = *self->state.parts->clients;
  const auto client = identity_of(self, to.from->user, to.from->client);
  for (;;) {
    const auto address = clients.claim(client, self->address());
    if (address == self->address()) return {};
    if (auto owner = caf::actor_cast<session_inbox>(address)) return owner;
    clients.release(client, address);
  }
}

void forward(pointer self, const call& to, const session_inbox& owner) {
  auto& session = self->state;
  if (!is_open(self, to.stream)) return finish(self, to.stream);
  const auto& headers = *to.request->headers;
  if (session.owners.insert(owner.address()).second) self->monitor(owner);
  if (is_receive(headers)) session.receives.insert(to.stream);
  const auto begun =
    session.outgoing.try_emplace(to.stream, outgoing_call{owner, to.request, is_telemetry(headers)})
      .first;
  self->send(begun->second.owner, forwarded_call{to.request, to.memory});
}

void take_forwarded(pointer self, const forwarded_call& what) {
  auto& session = self->state;
  const auto forwarder = caf::actor_cast<session_inbox>(self->current_sender());
  auto event = *what.request;
  auto& id = session.incoming_ids[{forwarder.id(), event.stream}];
  while (id == 0) {
    if (--session.last_incoming == INT32_MIN) session.last_incoming = -1;
    if (session.incoming.try_emplace(session.last_incoming, incoming_call{forwarder, event.stream})
          .second)
      id = session.last_incoming;
  }
  event.stream = id;
  serve(self, std::move(event), what.memory);
  session.relay->flush();
}

void take_forwarded(pointer self, const forwarded_output& what) {
  auto& session = self->state;
  const auto found = session.outgoing.find(what.stream);
  if (found == session.outgoing.end()) return;
  found->second.request = nullptr;
  session.receives.erase(what.stream);
  if (!what.end) return write_bytes(self, what.stream, what.message);
  if (!found->second.is_telemetry)
    session.outgoing.erase(found); // else more input may be on its way
  finish(self, what.stream, *what.end, what.message);
}

void take_forwarded(pointer self, const forwarded_cancel& what) {
  const auto& ids = self->state.incoming_ids;
  if (const auto found = ids.find({self->current_sender()->id(), what.stream}); found != ids.end())
    cancel(self, found->second);
}

/// An owner ends with its last client, maybe just before a call reaches it.
void take_owner_down(pointer self, const caf::actor_addr& owner) {
  auto& session = self->state;
  std::map<stream_id, std::shared_ptr<const call_event>> orphans;
  for (const auto& [stream, one] : session.outgoing)
    if (one.owner.address() == owner) orphans[stream] = one.request;
  for (const auto& [stream, request] : orphans) {
    session.outgoing.erase(stream);
    if (!request) {
      finish(self, stream, call_status::unavailable, "the client's session has ended; try again");
      continue;
    }
    const auto& headers = *request->headers;
    session.parts->clients->release(identity_of(self, caller_of(headers).user, {headers.client}),
                                    owner);
    settle_input(session, stream);
    serve(self, *request);
  }
}

} // namespace cafmq::gateway::grpc

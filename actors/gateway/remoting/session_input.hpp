#pragma once

#include <span>

#include "actors/gateway/remoting/client_link.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// Calls `serve(request, slip)` for each request, and `settle(answer, slip)` for each answer of the
/// client, which makes room, too. False: a frame cannot be read, and a line of the log says why.
/// Before each frame, `skip(rest)` may deal with some frames itself, and remove them.
template <class Settle, class Serve, class Skip>
bool read_requests(const client_input& input, Settle settle, Serve serve, Skip skip) {
  thread_local remoting::command_reader reader; // its buffers would be most of an idle session
  for (std::span<const char> rest{input.frames}; !rest.empty();) {
    skip(rest);
    if (rest.empty()) break;
    const auto request = reader.read(rest);
    if (!request) {
      if (input.tunnel
          || audit::may_warn(input.arrived, "unreadable frame", sentence(request.error())))
        log::warn("client-not-understood", "a client is disconnected: ", sentence(request.error()));
      return false;
    }
    // The sender of a tunnel repeats even a one-way request until it has a response.
    remoting::answer_slip to{request->format, request->opaque,
                             (request->is_oneway() && !input.tunnel) || request->is_answer(),
                             request->frame_bytes + request_overhead};
    to.permit = input.permit;
    to.is_for_cafmq = request->is_from_cafmq;
    to.hides_refusal = !input.tunnel && must_hide_refusal(*request); // else its sender does
    if (input.tunnel) {
      to.is_repeated = input.tunnel->is_repeated;
      to.via = input.tunnel->connection;
    }
    if (request->is_answer())
      settle(*request, to);
    else
      serve(*request, to);
    rest = rest.subspan(request->frame_bytes);
  }
  return true;
}

bool read_requests(const client_input& input, auto settle, auto serve) {
  return read_requests(input, settle, serve, [](std::span<const char>) {});
}

} // namespace cafmq::gateway

#pragma once

#include <algorithm>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/stateful_actor.hpp>
#include <chrono>
#include <cstddef>
#include <utility>

#include "messages/message_carrier.hpp"
#include "runtime/net/client_connection_state_actor.hpp"
#include "runtime/net/link_backpressure.hpp"
#include "runtime/system/socket_host.hpp"

// How much a client's connection reads at once, and when it pauses for the node's links.

namespace cafmq {
struct read_pause_over {};
} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::read_pause_over)

namespace cafmq::client_reading {

using pointer = caf::stateful_actor<client_connection_state, caf::io::broker>*;

inline constexpr std::size_t read_bytes_max = std::size_t{16} * 1024;
inline constexpr std::size_t large_read_bytes = std::size_t{256} * 1024; // of a much longer frame
/// For a client that sends several requests per read. Larger batches cost less per request.
inline constexpr std::size_t pipelined_read_bytes = std::size_t{64} * 1024;
inline constexpr std::size_t pipelined_requests_min = 4;
/// A burst does not keep input waiting that long.
inline constexpr std::chrono::milliseconds overload_wait{50};

/// The buffer grows with what has arrived, not with what a frame announces.
inline void size_next_read(pointer self, std::size_t received, std::size_t most) {
  auto& size = self->state.read_bytes;
  if (received >= size) size *= 4;
  size = std::min(size, received < size / 16 ? read_bytes_max : most);
  self->configure_read(self->state.socket, caf::io::receive_policy::at_most(size));
}

/// For remoting. Not far beyond a large frame, because what follows it is copied once more.
/// Under overload, most sends are refused, and a large read lowers the cost of each refusal.
inline std::size_t frame_read_limit(const client_connection_state& state) {
  if (state.backlog.wait() > overload_wait && !state.terms->memory->is_tight())
    return large_read_bytes;
  const auto usual =
    state.cutter.count() >= pipelined_requests_min ? pipelined_read_bytes : read_bytes_max;
  return std::clamp(state.cutter.missing(), usual, large_read_bytes);
}

/// While input waits, large reads would delay the responses to the loop's other clients.
inline std::size_t grpc_read_limit(const client_connection_state& state) {
  return state.backlog.wait().count() > 0 ? pipelined_read_bytes : large_read_bytes;
}

/// True: the client is not read for now, and a timer limits the pause.
inline bool pause_for_links(pointer self) {
  auto& state = self->state;
  const bool is_proxied = state.has_proxy_session || state.is_grpc.value_or(false);
  if (!is_proxied || state.terms->tls->send_timeout().count() == 0) return false;
  const auto link_bytes = [self] {
    const auto links = backlog_of(self->system().middleman().backend());
    return links ? links->moving_bytes(self->clock().now()) : 0;
  };
  if (!link_backpressure::should_pause(state.last_read_bytes, state.open_bytes, link_bytes))
    return false;
  if (!std::exchange(state.has_pause_timer, true))
    self->delayed_send(self, link_backpressure::pause_max, read_pause_over{});
  return true;
}

} // namespace cafmq::client_reading

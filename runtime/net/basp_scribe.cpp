#include "runtime/net/basp_scribe.hpp"

#include <algorithm>
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/io/basp_broker.hpp>
#include <cstdint>
#include <mutex>
#include <vector>

namespace cafmq {

namespace {

/// A serial number in the upper half, and the socket in the lower.
caf::io::connection_handle unique_handle(int socket) {
  static std::atomic<std::uint64_t> serial{0};
  return caf::io::connection_handle::from_int(
    static_cast<std::int64_t>(++serial << 32U | static_cast<std::uint32_t>(socket)));
}

/// Null: the owner has another protocol, has cleaned up after the connection, or has exited.
caf::io::basp_broker* basp_with(caf::io::abstract_broker* owner,
                                caf::io::connection_handle handle) {
  auto* basp = dynamic_cast<caf::io::basp_broker*>(owner);
  return basp != nullptr && basp->ctx.contains(handle) ? basp : nullptr;
}

/// A header and a payload.
constexpr std::uint64_t handshake_reads = 2;

void close_alternatives(caf::io::basp_broker& basp, caf::io::connection_handle selected) {
  auto& routes = basp.instance.tbl();
  const auto peer = routes.lookup_direct(selected);
  std::vector<caf::io::connection_handle> others;
  {
    const std::lock_guard lock{routes.mtx_};
    for (const auto& [handle, node] : routes.direct_by_hdl_)
      if (node == peer && handle != selected) others.push_back(handle);
  }
  for (const auto& handle : others) {
    basp.close(handle);
    basp.connection_cleanup(handle, caf::sec::disconnect_during_handshake);
  }
}

} // namespace

basp_scribe::basp_scribe(int socket) : scribe(unique_handle(socket)) {}

int basp_scribe::socket_of(caf::io::connection_handle connection) {
  return static_cast<int>(connection.id());
}

std::chrono::milliseconds basp_scribe::tcp_patience(const caf::actor_system& system) {
  constexpr std::chrono::milliseconds linux_default = std::chrono::minutes{15};
  const auto timeout = get_or(system.config(), "middleman.connection-timeout", caf::timespan{0});
  return std::max(linux_default, 2 * std::chrono::ceil<std::chrono::milliseconds>(timeout));
}

bool basp_scribe::consume(caf::execution_unit* context, const void* bytes, std::size_t size) {
  ++reads_;
  return scribe::consume(context, bytes, size);
}

void basp_scribe::start_silence_timeout() {
  if (auto* basp = basp_with(parent(), hdl())) basp->ctx.at(hdl()).last_seen = basp->clock().now();
}

void basp_scribe::detach_from(caf::io::abstract_broker* owner) {
  if (auto* basp = basp_with(owner, hdl())) {
    auto& routes = basp->instance.tbl();
    const auto selected = routes.lookup_direct(routes.lookup_direct(hdl()));
    if (selected && *selected != hdl()) {
      const std::lock_guard lock{routes.mtx_};
      routes.direct_by_hdl_.erase(hdl());
    } else if (selected && reads_ > handshake_reads) {
      close_alternatives(*basp, hdl());
    }
  }
  scribe::detach_from(owner);
}

} // namespace cafmq

#include "runtime/net/basp_scribe.hpp"

#include <algorithm>
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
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

std::vector<caf::io::connection_handle> connections_to(caf::io::basp_broker& basp,
                                                       const caf::node_id& peer) {
  auto& routes = basp.instance.tbl();
  std::vector<caf::io::connection_handle> found;
  const std::lock_guard lock{routes.mtx_};
  for (const auto& [handle, node] : routes.direct_by_hdl_)
    if (node == peer) found.push_back(handle);
  return found;
}

void close_connection(caf::io::basp_broker& basp, caf::io::connection_handle handle) {
  basp.close(handle);
  basp.connection_cleanup(handle, caf::sec::disconnect_during_handshake);
}

void close_alternatives(caf::io::basp_broker& basp, caf::io::connection_handle selected) {
  for (const auto& handle : connections_to(basp, basp.instance.tbl().lookup_direct(selected)))
    if (handle != selected) close_connection(basp, handle);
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

void close_links_to(caf::actor_system& system, const caf::node_id& peer) {
  auto& middleman = system.middleman();
  const auto broker = middleman.named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  middleman.backend().post([broker, peer] {
    auto* basp = dynamic_cast<caf::io::basp_broker*>(caf::actor_cast<caf::abstract_actor*>(broker));
    if (basp == nullptr || basp->getf(caf::abstract_actor::is_terminated_flag)) return;
    for (const auto& handle : connections_to(*basp, peer))
      if (basp->ctx.contains(handle)) close_connection(*basp, handle);
  });
}

} // namespace cafmq

#include "runtime/net/basp_scribe.hpp"

#include <atomic>
#include <caf/io/basp_broker.hpp>
#include <cstdint>
#include <mutex>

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

} // namespace

basp_scribe::basp_scribe(int socket) : scribe(unique_handle(socket)) {}

int basp_scribe::socket_of(caf::io::connection_handle connection) {
  return static_cast<int>(connection.id());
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
    }
  }
  scribe::detach_from(owner);
}

} // namespace cafmq

#pragma once

#include <caf/io/scribe.hpp>
#include <chrono>
#include <cstdint>

namespace cafmq {

/// The base of all connections. It corrects four faults in how CAF's node protocol (BASP) tracks
/// them, and changes nothing for other protocols.
class basp_scribe : public caf::io::scribe {
public:
  static int socket_of(caf::io::connection_handle connection);

  /// How long TCP retransmits without an acknowledgement. BASP's own timeout ends a link first.
  static std::chrono::milliseconds tcp_patience(const caf::actor_system& system);

  bool consume(caf::execution_unit* context, const void* bytes, std::size_t size) override;

protected:
  /// Takes a handle that no other connection has had. BASP cleans up some turns after a close, when
  /// the socket's number may belong to a new connection.
  explicit basp_scribe(int socket);

  /// BASP counts a dialed connection as silent since the clock's epoch, and would close it at a
  /// heartbeat during the handshake.
  void start_silence_timeout();

  /// Each dial to a connected node opens a redundant connection, which the dialer closes. BASP
  /// would then route through any other one, also one that is closing, and lose messages.
  ///
  /// A peer that has given up the connection in a partition dials again. BASP would go on over the
  /// new one, and tell no actor that messages are lost and that the peer has dropped its monitors.
  void detach_from(caf::io::abstract_broker* owner) override;

private:
  std::uint64_t reads_ = 0;
};

/// Closes the connections to a process, so that all who monitor its actors get a down message. Any
/// thread may call it, and it does not wait.
void close_links_to(caf::actor_system& system, const caf::node_id& peer);

} // namespace cafmq

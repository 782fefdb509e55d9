#pragma once

#include <caf/io/scribe.hpp>

namespace cafmq {

/// The base of all connections. It corrects three faults in how CAF's node protocol (BASP) tracks
/// them, and changes nothing for other protocols.
class basp_scribe : public caf::io::scribe {
public:
  static int socket_of(caf::io::connection_handle connection);

protected:
  /// Takes a handle that no other connection has had. BASP cleans up some turns after a close, when
  /// the socket's number may belong to a new connection.
  explicit basp_scribe(int socket);

  /// BASP counts a dialed connection as silent since the clock's epoch, and would close it at a
  /// heartbeat during the handshake.
  void start_silence_timeout();

  /// Each dial to a connected node opens a redundant connection, which the dialer closes. BASP
  /// would then route through any other one, also one that is closing, and lose messages.
  void detach_from(caf::io::abstract_broker* owner) override;
};

} // namespace cafmq

#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <caf/io/network/native_socket.hpp>
#include <caf/io/scribe.hpp>
#include <cstdint>
#include <memory>
#include <string>

namespace cafmq {

class tls_socket;

enum class writing : std::uint8_t {
  each_turn, ///< the small outputs of a turn of the loop are one write
  at_once,   ///< the caller has gathered it, and reads only with `at_most`
};

/// A connection that owns `socket`. It does what CAF's own does with a third of
/// the system calls: it reads ahead, and writes without waiting for the loop to find the socket
/// writable.
caf::io::scribe_ptr make_link_scribe(caf::io::network::multiplexer& backend,
                                     caf::io::network::native_socket socket,
                                     writing when = writing::each_turn);

/// The same for a verified connection, whose socket and session it takes.
caf::io::scribe_ptr make_tls_scribe(caf::io::network::multiplexer& backend, tls_socket& verified);

/// What `flush` has taken from the buffer and could not finish at once; 0: nothing.
/// Pre: one of the functions above has made `link`.
std::size_t bytes_being_written(caf::io::scribe& link);
/// The size of the largest buffer since the link last had nothing to write. Its memory stays in use
/// until then, however little of it is unwritten. Pre: likewise, with `writing::at_once`.
std::size_t write_buffer_bytes(caf::io::scribe& link);
/// Shuts the socket down in both directions, and frees what is unwritten. Pre: likewise.
void abort_link(caf::io::scribe& link);
/// Whether the last read has left bytes in the socket. Pre: likewise.
bool has_unread_bytes(caf::io::scribe& link);

/// A connection for CAF's node protocol. At a node, a link loop serves its socket.
/// If a dialed node answers with a refusal, that is stored in `refusal` before the connection
/// fails.
caf::io::scribe_ptr make_native_scribe(caf::io::network::multiplexer& backend,
                                       caf::io::network::native_socket socket,
                                       std::shared_ptr<std::string> refusal = nullptr);
caf::io::scribe_ptr make_native_scribe(caf::io::network::multiplexer& backend,
                                       tls_socket& verified);

} // namespace cafmq

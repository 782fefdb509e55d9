#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <caf/io/scribe.hpp>
#include <memory>

#include "runtime/net/link_transport.hpp"

namespace cafmq {

/// A connection for a broker actor on `main`, whose system calls and TLS run on `io`. So does the
/// serialization of a `basp_link`. It owns
/// `socket`, and does not acknowledge writes. `io` must run for as long as `main` does.
caf::io::scribe_ptr make_offloaded_scribe(caf::io::network::multiplexer& main,
                                          std::shared_ptr<caf::io::network::multiplexer> io,
                                          int socket, link_transport transport);

} // namespace cafmq

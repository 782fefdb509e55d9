#pragma once

#include <caf/expected.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/io/scribe.hpp>
#include <functional>

#include "actors/client/remoting/remote_line.hpp"
#include "config/client_config.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// Makes the scribe of a dialed connection, and closes its socket if it is never called.
using scribe_maker = std::function<caf::io::scribe_ptr(caf::io::network::multiplexer&)>;
remote::line_maker line_maker_of(caf::actor_system& system, scribe_maker make);

/// Dials servers that speak RocketMQ's protocol. Clients use it in the place of `spawn_connector`,
/// and notice no difference. Error: io_error, when a certificate cannot be read.
caf::expected<connector_handle> spawn_remote_connector(caf::actor_system& system,
                                                       const client_config& config,
                                                       const client_id& client);

/// A clear-text connection to such a server. Blocks for `limit` at most. Errors: as `dial`.
caf::expected<remote::line_maker> dial_remote_line(caf::actor_system& system,
                                                   const std::string& address,
                                                   std::chrono::milliseconds limit);

} // namespace cafmq

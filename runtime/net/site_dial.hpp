#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "config/node_config.hpp"
#include "runtime/net/refusal_log.hpp"
#include "runtime/net/remote_connector_actor.hpp"
#include "runtime/net/site_greeting.hpp"
#include "runtime/net/tls_dial.hpp"

namespace cafmq {

/// Opens connections to the nodes of the other site. Thread-safe.
class site_dialer {
public:
  site_dialer(const cluster_tls_config& config, const tls_terms& terms);

  /// Blocks until the other node has accepted the greeting. Errors: as `dial_node`.
  caf::expected<scribe_maker> open(const std::string& address, const site_greeting& greeting);

private:
  std::shared_ptr<const tls_dialing> tls_; // null: clear text
  refusal_log refusals_;
};

} // namespace cafmq

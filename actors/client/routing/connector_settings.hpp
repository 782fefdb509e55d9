#pragma once

#include <string>
#include <tuple>

#include "config/client_config.hpp"
#include "config/tls_settings.hpp"

namespace cafmq {

/// A base class of the native connector's actor. An application spawns connector and client
/// separately, so the client checks that the two together honour its settings.
struct connector_settings {
  client_config dials_with;

  /// Empty if none would be ignored.
  std::string ignored_setting(const client_config& wanted) const {
    const auto tls = [](const client_config& of) {
      return std::tie(of.use_tls, of.tls_if_offered, of.tls_trust_cert_path, of.tls_cert_path,
                      of.tls_key_path, of.tls_server_name, of.tls_node_names);
    };
    const client_config defaults;
    if (tls(wanted) != tls(defaults) && tls(wanted) != tls(dials_with)) return "the TLS settings";
    if (!wanted.access_key.empty()) return "the user";
    if (protocol_of(wanted) != client_protocol::native) return "the protocol";
    return wanted.enable_trace ? "enable_trace" : "";
  }
};

} // namespace cafmq

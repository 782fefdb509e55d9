#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/node_config.hpp"

namespace cafmq {

/// The other end of a connection.
struct peer_address {
  std::string host{};     ///< an IPv4-mapped address is shown as IPv4; empty: it has disconnected
  std::uint32_t ipv4 = 0; ///< host order; 0: IPv6
  std::uint16_t port = 0;
  bool is_own_machine = false; ///< loopback, or the address that it dialed
};

peer_address peer_of(int socket);

/// Decides who may control a node: over the native protocol, or with administrative requests that
/// no user authorizes. Each function returns why the peer is refused; empty: it is admitted.
class peer_policy {
public:
  /// Admits everybody.
  peer_policy() = default;
  explicit peer_policy(const node_config& config);

  std::string refusal_without_certificate(const peer_address& peer) const;
  /// `names` are those of a certificate that the cluster's authorities have signed.
  std::string refusal_with_certificate(const peer_address& peer,
                                       const std::vector<std::string>& names) const;
  bool is_node(const std::vector<std::string>& names) const;

private:
  std::string refusal_by_list(const peer_address& peer) const;

  bool trusts_network_ = true;
  std::string addresses_;
  cluster_tls_config tls_;
};

} // namespace cafmq

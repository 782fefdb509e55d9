#pragma once

#include <cstdint>
#include <string>

namespace cafmq::gateway {

/// Where a client is, and who serves it.
struct session_facts {
  std::string cluster;
  std::string broker;
  std::uint32_t broker_address = 0; ///< IPv4, host order; part of each message id
  std::int32_t broker_port = 0;
  std::uint32_t client_address = 0;
  std::int32_t client_port = 0;
};

} // namespace cafmq::gateway

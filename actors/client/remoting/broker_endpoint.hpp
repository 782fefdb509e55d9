#pragma once

#include <string>

#include "messages/ids.hpp"
#include "messages/topic_route.hpp"

namespace cafmq::remote {

/// Where a client reaches a broker: `host:port`, or `host:port/broker` behind a proxy.
/// `host:port/` is the broker or name server at that address, even if it passes other clients on.
/// These suffixes stay in the client, which has one link for each endpoint.
struct broker_endpoint {
  std::string address;
  broker_name proxied{}; ///< empty: it is the broker's own address
  bool is_direct = false;
};

inline broker_endpoint parse_endpoint(const std::string& text) {
  const auto slash = text.find('/');
  if (slash == std::string::npos) return {text};
  return {text.substr(0, slash), {text.substr(slash + 1)}, slash + 1 == text.size()};
}

inline std::string direct_endpoint(const std::string& address) { return address + '/'; }

inline void use_proxied_endpoints(topic_route& route) {
  for (auto& broker : route.brokers)
    for (auto& [id, address] : broker.addresses)
      address += '/' + broker.broker.value;
}

} // namespace cafmq::remote

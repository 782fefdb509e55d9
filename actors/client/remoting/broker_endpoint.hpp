#pragma once

#include <string>

#include "messages/topic.hpp"

namespace cafmq::remote {

/// Where a client reaches a broker: `host:port`, or `host:port/broker` behind a proxy. The second
/// form stays in the client, which has one link for each endpoint.
struct broker_endpoint {
  std::string address;
  broker_name proxied{}; ///< empty: it is the broker's own address
};

inline broker_endpoint parse_endpoint(const std::string& text) {
  const auto slash = text.find('/');
  if (slash == std::string::npos) return {text};
  return {text.substr(0, slash), {text.substr(slash + 1)}};
}

inline void use_proxied_endpoints(topic_route& route) {
  for (auto& broker : route.brokers)
    for (auto& [id, address] : broker.addresses)
      address += '/' + broker.broker.value;
}

} // namespace cafmq::remote

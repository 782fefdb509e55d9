#pragma once

#include <string_view>

// A proxy has one address for all brokers. CafMQ's client opens a connection to it for each broker
// name, and then needs no other rules than without a proxy.

namespace cafmq::remoting {

/// In the response to a route request: the addresses are of a proxy that knows the next field.
inline constexpr std::string_view proxied_field = "proxied";
/// In the first request of a connection to a proxy: all requests are for this broker name alone.
inline constexpr std::string_view only_broker_field = "onlyBroker";

} // namespace cafmq::remoting

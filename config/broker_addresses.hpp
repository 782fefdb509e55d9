#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/broker_config.hpp"

// A broker has three addresses. It listens at bindAddress. Its node address identifies it to other
// nodes, and is fixed at the start. Its client address can change while it runs.

namespace cafmq {

inline constexpr std::string_view advertised_host_key = "broker.advertisedHost";

/// An IPv6 address is in brackets.
std::string client_host_of(const broker_config& config);
std::string node_host_of(const broker_config& config);

/// `host:port` for the clients of the broker that has started at `node_address`.
std::string client_address_of(const broker_config& config, const std::string& node_address);

/// On a running broker of Apache, brokerIP1 and listenPort change only what clients are told.
/// Returns the name of that part of advertisedHost; any other key stays.
std::string live_key_for_apache(const std::string& key);

/// advertisedHost after an assignment to one of its parts; nullopt: `key` names none.
std::optional<std::string> with_advertised_part(const broker_config& config, std::string_view key,
                                                const std::string& value);

} // namespace cafmq

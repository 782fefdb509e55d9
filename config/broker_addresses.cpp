#include "config/broker_addresses.hpp"

#include "config/rocketmq/key_rules.hpp"

namespace cafmq {

namespace {

constexpr const char* host_part_key = "broker.advertisedHost.host";
constexpr const char* port_part_key = "broker.advertisedHost.port";

/// `:port`, or empty.
std::string port_suffix_of(const std::string& address) {
  const auto colon = address.rfind(':');
  return colon == std::string::npos || address.ends_with(']') ? "" : address.substr(colon);
}

} // namespace

std::string client_host_of(const broker_config& config) {
  const auto& given = config.advertised_host;
  if (given.empty()) return config.broker_ip1;
  return given.substr(0, given.size() - port_suffix_of(given).size());
}

std::string node_host_of(const broker_config& config) {
  return config.broker_ip2.empty() ? client_host_of(config)
                                   : rocketmq::host_with_brackets(config.broker_ip2);
}

std::string client_address_of(const broker_config& config, const std::string& node_address) {
  if (config.advertised_host.empty() && config.broker_ip2.empty()) return node_address;
  if (!port_suffix_of(config.advertised_host).empty()) return config.advertised_host;
  return client_host_of(config) + port_suffix_of(node_address);
}

std::string live_key_for_apache(const std::string& key) {
  if (key == "brokerIP1") return host_part_key;
  return key == "listenPort" ? port_part_key : key;
}

std::optional<std::string> with_advertised_part(const broker_config& config, std::string_view key,
                                                const std::string& value) {
  if (key == host_part_key)
    return rocketmq::host_with_brackets(value) + port_suffix_of(config.advertised_host);
  if (key == port_part_key) return client_host_of(config) + ":" + value;
  return std::nullopt;
}

} // namespace cafmq

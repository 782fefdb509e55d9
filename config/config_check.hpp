#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/config_fault.hpp"
#include "config/settings.hpp"
#include "messages/address_pattern.hpp"

namespace cafmq {

/// What is wrong with the values: outside the limits of their fields, malformed addresses, or
/// values that contradict one another. `path` names the key of each; `where` is left empty.
/// Sections that are not present are not looked at.
std::vector<config_fault> check(const settings& values);

/// The same for a node that a program configures itself.
std::vector<config_fault> check(const node_config& node);

/// What is wrong with the settings of a program, in its own words: `compress_type is "zip9", but
/// must be one of ZLIB, LZ4, ZSTD`. nullopt: nothing.
std::optional<std::string> wrong_setting(const client_config& client);
std::optional<std::string> wrong_setting(const producer_config& producer);
std::optional<std::string> wrong_setting(const consumer_config& consumer);

bool is_ipv4(std::string_view text);

/// 127.x.y.z, ::1 or localhost.
bool is_loopback(std::string_view address);

/// `host:port` with a host name, an IPv4 address or an IPv6 address in brackets, and a port from 1
/// to 65535.
bool is_address(std::string_view text);

} // namespace cafmq

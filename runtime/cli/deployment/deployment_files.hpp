#pragma once

#include <string>
#include <vector>

#include "runtime/cli/deployment/cluster_layout.hpp"

namespace cafmq::program {

// The texts that `cafmq cluster init` writes. These functions touch no files.

/// Where a machine keeps its certificates.
inline constexpr const char* installed_security_folder = "/etc/cafmq/security";
inline constexpr const char* name_server_node = "name-server";

/// The names of a machine's configuration files and services, in the order of their start.
std::vector<std::string> nodes_on(const cluster_layout& layout, const layout_machine& machine);
/// host:port.
std::string controller_address(const layout_machine& machine);

/// A node's configuration, without the security settings. It sets the addresses and ids, and keeps
/// all other values of the configuration `own`.
std::string node_text(const cluster_layout& layout, const layout_machine& machine,
                      const std::string& node, const std::string& own);

std::string install_text(const cluster_layout& layout, const layout_machine& machine);
std::string unit_text();
std::string haproxy_text(const cluster_layout& layout, bool sends_proxy_header);
std::string prometheus_text(const cluster_layout& first, const cluster_layout& second = {});
std::string alerts_text();

} // namespace cafmq::program

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/fault_list.hpp"
#include "config/settings.hpp"

namespace cafmq {

/// Adds a fault for each TLS setting that is incomplete, or that another one would cancel.
void check_tls(const node_config& node, fault_list& faults);
void check_tls(const client_config& client, fault_list& faults);

/// The protocol that honours the client's user and TLS settings.
client_protocol protocol_of(const client_config& client);

/// The client settings for a node's console, and for commands that are given a node's file. They
/// use the node's certificate, unless section `client` has security settings of its own.
client_config client_of_node(const settings& values);

/// Whether one of a certificate's `names` is in `list`, whose entries are joined by ';'.
///
/// An entry `*.example.com` matches one label. A wildcard in a certificate matches nothing, since
/// such certificates are shared by many servers. DNS names ignore case; URIs do not.
bool has_listed_name(const std::vector<std::string>& names, std::string_view list);

} // namespace cafmq

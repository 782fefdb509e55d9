#pragma once

#include <functional>

#include "actors/name_server/kv_table.hpp"
#include "actors/support/site_forwarding.hpp"
#include "config/name_server_config.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor_system;
class node_id;
} // namespace caf

namespace cafmq {

/// What a name server needs in a cluster with two sites.
struct name_server_site {
  std::shared_ptr<site_forwarding> forwarding{}; ///< may be null
  connector_handle other_site{};                 ///< null: only learners find the active site
  kv_storage record{};                           ///< its `standby_record`, peers and known logs
  bool saves_inline = false; ///< `record.save` never blocks, so it needs no thread
};

/// Closes the connections of this process to another one.
using link_closer = std::function<void(const caf::node_id&)>;

/// Starts a name server: routes, in memory only, rebuilt from the registrations of live brokers.
/// Only its key-value configuration and `site.record` are persisted. With a connector it compares
/// itself with the other name servers, and is not ready while they serve clients better.
local_name_server_handle spawn_name_server(caf::actor_system& system, name_server_config config,
                                           kv_storage storage = {}, connector_handle connector = {},
                                           name_server_site site = {},
                                           link_closer close_links = {});

} // namespace cafmq

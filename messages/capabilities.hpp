#pragma once

#include <cstdint>
#include <initializer_list>

namespace cafmq {

/// Requests that servers of earlier releases do not know. A server lists the requests that it takes
/// when a connection opens, and a peer sends it no others (decision 0023).
enum class capability : std::uint8_t {
  metadata_log,         ///< a broker: `describe_log`
  replica_registration, ///< a name server: `register_replica`
  elections,            ///< a controller: `describe_election`
  definitions,          ///< a broker: `get_definitions`. It also tells the moves of a drain apart
  topic_recall,         ///< a broker: `recall_in_topic`
  queue_layouts,        ///< a broker: `send_ordered` and `get_layout`
  group_flow,           ///< a broker: `describe_lanes` and `get_group_demand`
  scheduled_listing,    ///< a broker: `list_scheduled`
  zones,                ///< a name server: `register_in_zone`
  replica_probes,       ///< a broker: `probe_replica` and `get_store_findings`
  reachability,         ///< a name server: `report_reach` and `get_name_server_status`
  quorums,         ///< a controller: `report_replica`, `change_replica_set` and `list_replicas`
  pop_reclaims,    ///< a broker: `reclaim_popped`
  site_reports,    ///< a name server: `get_site` and `report_site`
  learners,        ///< a broker: `learner_request` and `move_site`
  lag_reports,     ///< a broker: `get_lag` and `remove_group_topic`
  address_mapping, ///< a name server: `advertise_address` and `get_client_addresses`
  broadcasters,    ///< a broker: `list_broadcast_members`
};

/// What a broker of this release has. The numbers of capabilities are on the wire.
inline constexpr auto broker_capabilities = {
  capability::metadata_log,   capability::definitions,  capability::topic_recall,
  capability::queue_layouts,  capability::group_flow,   capability::scheduled_listing,
  capability::replica_probes, capability::pop_reclaims, capability::learners,
  capability::lag_reports,    capability::broadcasters};

class capability_set {
public:
  static capability_set all() { return capability_set{UINT32_MAX}; }

  capability_set() = default;
  explicit capability_set(std::uint32_t bits) : bits_(bits) {}

  bool has(capability one) const { return (bits_ & bit_of(one)) != 0; }
  void add(capability one) { bits_ |= bit_of(one); }
  std::uint32_t bits() const { return bits_; }

private:
  static std::uint32_t bit_of(capability one) { return 1U << static_cast<unsigned>(one); }

  std::uint32_t bits_ = 0;
};

} // namespace cafmq

#include "runtime/net/advertised_requests.hpp"

#include <algorithm>
#include <caf/actor_system.hpp>

#include "messages/handles.hpp"
#include "messages/type_ids.hpp"

namespace cafmq {

std::set<std::string> requests_of(const caf::actor_system& system, capability one) {
  switch (one) {
    case capability::metadata_log: return system.message_types<metadata_log_handle>();
    case capability::replica_registration: return system.message_types<replica_registry_handle>();
    case capability::definitions: return system.message_types<definitions_handle>();
    case capability::topic_recall: return system.message_types<topic_recall_handle>();
    case capability::queue_layouts: return system.message_types<ordering_handle>();
    case capability::group_flow: return system.message_types<group_flow_handle>();
    case capability::scheduled_listing: return system.message_types<scheduled_handle>();
    case capability::zones: return system.message_types<zone_registry_handle>();
    case capability::pop_reclaims: return system.message_types<reclaim_handle>();
    case capability::replica_probes: return system.message_types<replica_probe_handle>();
    case capability::reachability: return system.message_types<reachability_handle>();
    case capability::quorums: return system.message_types<quorum_handle>();
    case capability::site_reports: return system.message_types<site_registry_handle>();
    case capability::learners: return system.message_types<learner_source_handle>();
    case capability::lag_reports: return system.message_types<lag_report_handle>();
    case capability::address_mapping: return system.message_types<address_registry_handle>();
    case capability::broadcasters: return system.message_types<broadcaster_list_handle>();
    case capability::elections: break;
  }
  return system.message_types<election_handle>();
}

capability_set capabilities_in(const caf::actor_system& system,
                               const std::set<std::string>& requests) {
  capability_set result;
  for (const auto one :
       {capability::metadata_log, capability::replica_registration, capability::elections,
        capability::definitions, capability::topic_recall, capability::queue_layouts,
        capability::group_flow, capability::scheduled_listing, capability::zones,
        capability::replica_probes, capability::reachability, capability::quorums,
        capability::pop_reclaims, capability::site_reports, capability::learners,
        capability::lag_reports, capability::address_mapping, capability::broadcasters})
    if (std::ranges::includes(requests, requests_of(system, one))) result.add(one);
  return result;
}

} // namespace cafmq

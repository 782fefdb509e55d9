#pragma once

#include <string>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/reports/cluster_report.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq {

// What tools and pages are told, each as one JSON object. `now`: wall time.

std::string json_of(const broker_report& report, const std::vector<name_server_view>& servers = {});
std::string json_of(const missing_broker& broker);
std::string json_of(const stopped_replica& replica);
/// `stopped`: as `stopped_replicas_of` lists them.
std::string json_of(const controller_report& controller,
                    const std::vector<stopped_replica>& stopped = {});
std::string json_of(const group_summary& group, wall_time_ms now, const lag_details& details = {});
std::string json_of(const consumer_group& group, wall_time_ms now);
std::string json_of(const waiting_transaction& one);
std::string json_of(const dead_letter_count& count);

/// Begins the object of a replica: brokerName, brokerId, address.
json_line replica_line(const broker_info& broker);

/// Begins the object of a queue: topic, brokerName, queueId.
json_line queue_line(const message_queue& queue);

} // namespace cafmq

#pragma once

#include <caf/expected.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "messages/errors.hpp"
#include "messages/groups.hpp"
#include "messages/topic_route.hpp"

namespace cafmq {
struct cluster_info;
} // namespace cafmq

namespace cafmq::remoting {

// What our own clients write and read in JSON, when they speak RocketMQ's protocol.

std::string heartbeat_body(const client_id& client,
                           const std::vector<join_consumer_group>& consumers,
                           const std::vector<group_name>& producers);
std::string locks_body(const group_name& group, const client_id& client,
                       const std::vector<local_queue>& queues, const broker_name& broker);
std::vector<local_queue> read_locked(std::string_view body);
std::vector<client_id> read_members(std::string_view body);
/// Errors: system_error.
caf::expected<topic_route> read_route(std::string_view body, const topic_name& topic);
caf::expected<cluster_info> read_cluster(std::string_view body);
std::vector<topic_name> read_topics(std::string_view body);

} // namespace cafmq::remoting

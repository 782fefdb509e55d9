#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/admin/traffic.hpp"
#include "messages/store_findings.hpp"

namespace cafmq::front_door {

caf::result<topic_stats> stats_of(pointer self, const get_topic_stats& query);
caf::result<found_messages> view(pointer self, const view_message& query);
caf::result<found_messages> find_by_key(pointer self, const query_messages& query);
caf::result<broker_status> status(pointer self, const get_broker_status& query);
/// A worker thread makes the list, which has a row for each topic and each of its groups.
caf::result<broker_traffic> list_traffic(pointer self, const get_traffic& request);
recent_traffic traffic_of(pointer self, const get_recent_traffic& query);
/// Now and then, so that the status knows the rates.
void count_messages(pointer self);

caf::result<store_findings> list_findings(pointer self);

} // namespace cafmq::front_door

#pragma once

#include "messages/admin/lag_report.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// Asks the brokers at the same time. In their order.
std::vector<caf::expected<lag_report>> lag_reports_of(const cluster_questions& cluster,
                                                      const std::vector<broker_info>& brokers,
                                                      const get_lag& request);

/// Adds what another broker reports of the same group.
void add_details(const lag_details& from, lag_details& whole);

/// Where `remove_topic_from_group` would delete offsets. Refuses if it must not, or there are none.
std::vector<broker_name> brokers_with_offsets(const consumer_group& known, const topic_name& topic);

/// See `admin::remove_group_topic`.
deleted_group remove_topic_from_group(const cluster_questions& cluster, const group_name& group,
                                      const topic_name& topic);

} // namespace cafmq::administration

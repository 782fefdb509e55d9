#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

// What several planners need.

namespace cafmq {

/// Adds the step unless it changes nothing.
void add_step(change_plan& plan, plan_step step);

/// The loss of these messages, by group; unknown if they could not be counted. `fate`: "will be
/// deleted".
plan_loss unread_loss(const result<std::vector<unread_messages>>& unread, const std::string& fate);

/// What a shorter retention takes: the unread messages, and all stored ones. Pre: the query has an
/// age.
void add_expiry(change_plan& plan, admin& cluster, unread_query query, const std::string& fate);

/// Warns of each broker that the change will not reach. `consequence`: "it takes the change when
/// it is back".
void add_absent(change_plan& plan, const std::vector<unreachable_broker>& brokers,
                const std::string& consequence);
/// The same brokers in the result, as not done.
void add_absent(change_result& outcome, const std::vector<unreachable_broker>& brokers,
                const std::string& consequence);

/// The broker names without a master that have the topic, or may have it. Throws `refused`.
std::vector<unreachable_broker> absent_with_topic(admin& cluster, const topic_name& topic,
                                                  const broker_choice& where);

} // namespace cafmq

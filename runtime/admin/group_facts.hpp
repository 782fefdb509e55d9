#pragma once

#include <vector>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/reports/message_state.hpp"

namespace cafmq::administration {

/// The topic to which the producer has sent it, wherever this record lies.
topic_name application_topic_of(const received_message& message);

/// Its properties as a record has them.
std::string property_block_of(const received_message& message);

/// The group for which this retry or dead letter was stored. Empty: it is neither.
group_name owner_of_copy(const received_message& message);

/// The retries and dead letters of a message, which a drain can have moved to any of the masters.
/// Throws `refused`.
std::vector<copy_facts> copies_of(const cluster_questions& cluster,
                                  const std::vector<broker_info>& masters, const group_name& group,
                                  const received_message& message);

/// For each message, whether the group has popped it, and will get it again or is retrying it. Such
/// a retry has no record of its own. `broker` has the messages. Throws `refused`.
std::vector<bool> have_pop_retries(const cluster_questions& cluster, const broker_info& broker,
                                   const group_name& group,
                                   const std::vector<received_message>& messages);

/// Of each group that reads the message's topic, or has a copy of the message. For a retry or dead
/// letter, only of its own group. Throws `refused` if the groups cannot be listed.
std::vector<group_facts> group_facts_of(const cluster_questions& cluster,
                                        const std::vector<broker_info>& masters,
                                        const received_message& message);

} // namespace cafmq::administration

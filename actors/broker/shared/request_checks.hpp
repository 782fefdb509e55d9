#pragma once

#include <caf/error.hpp>

#include "config/broker_config.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/producing.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// What the front door refuses, each with one sentence, in RocketMQ's order (AbstractSendMessage-
// Processor.msgCheck, PullMessageProcessor). No error means: go on. After a refusal nothing is
// stored.

/// Checks that need no topic. Errors: no_permission (broker or system topic), invalid_parameter
/// (name), message_illegal (empty, too large, several messages to a retry topic).
caf::error check_send(const broker_config& config, const send_batch& batch);

/// The rest, once the topic is known. Errors: no_permission, invalid_parameter (queue id; a queue
/// that was taken out of the write queues still accepts what clients send by an old route).
caf::error check_send_topic(const broker_config& config, const topic_config& topic,
                            const send_batch& batch);

/// Whether the topic takes messages of this type.
caf::error check_type(const topic_config& topic, const send_batch& batch);
/// The type of its first message.
message_type type_of(const send_batch& batch);
/// The higher a priority, the higher its queue (RocketMQ: SendMessageProcessor.java).
/// A message without a priority stays in the queue that its sender has chosen.
/// Error: message_illegal, if the priorities differ.
caf::expected<queue_id> queue_by_priority(const topic_config& topic, const send_batch& batch);

/// Is the broker readable, and may this group pull at all, and in this way? `known` is null for an
/// unknown group. Tools always may. Errors: no_permission (also broadcasting where the group
/// forbids it), group_not_exist, invalid_parameter.
caf::error check_pull_group(const broker_config& config, const group_settings* known,
                            const pull_messages& pull);

/// `topic` is null where there is none. Errors: topic_not_exist, no_permission, invalid_parameter.
caf::error check_pull_topic(const broker_config& config, const topic_config* topic,
                            const pull_messages& pull);

/// For questions about a queue. Errors: topic_not_exist, invalid_parameter.
caf::error check_queue(const broker_config& config, const topic_config* topic,
                       const topic_name& name, queue_id queue);

/// The part of `check_join` that does not depend on whether the group or the broker is paused.
caf::error check_join_request(const group_settings* known, const join_consumer_group& request);
/// May this client join? `known` is null for an unknown group. Errors: invalid_parameter,
/// group_not_exist, no_permission (broadcasting where the group forbids it).
caf::error check_join(const broker_config& config, const group_settings* known,
                      const join_consumer_group& request);

/// Error: no_permission, if the broker or the topic accepts no sends.
caf::error check_writable(const broker_config& config, const topic_config& topic);

} // namespace cafmq

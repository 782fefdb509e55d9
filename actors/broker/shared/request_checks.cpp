#include "actors/broker/shared/request_checks.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/rules/light_rules.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/property_limit.hpp"
#include "actors/rules/send_priority.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/compaction.hpp"
#include "messages/errors.hpp"
#include "messages/message_type.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

std::string topic_here(const broker_config& config, const topic_name& topic) {
  return "topic " + topic.value + " on broker " + config.broker_name;
}

caf::error missing_topic(const broker_config& config, const topic_name& topic) {
  return make_error(errc::topic_not_exist,
                    topic_here(config, topic) + " does not exist; create it, or send to it first");
}

caf::error wrong_queue(const broker_config& config, const topic_name& topic, queue_id queue,
                       std::int32_t count) {
  return make_error(errc::invalid_parameter, topic_here(config, topic) + " has queues 0.."
                                               + std::to_string(count - 1) + ", not "
                                               + std::to_string(queue.value));
}

bool is_within(queue_id queue, std::int32_t count) {
  return queue.value >= 0 && queue.value < count;
}

std::int32_t all_queues(const topic_config& topic) {
  return std::max(topic.read_queues, topic.write_queues);
}

caf::error check_readable(const broker_config& config) {
  if ((config.broker_permission & permission::read) != 0) return {};
  return make_error(errc::no_permission, "broker " + config.broker_name
                                           + " does not permit consuming (brokerPermission)");
}

caf::error check_group(const broker_config& config, const group_settings* known,
                       const group_name& group) {
  if (known == nullptr) {
    if (auto named = check_name(group); !named) return named.error();
    if (!config.auto_create_subscription_group)
      return make_error(errc::group_not_exist, "group " + group.value + " is not on broker "
                                                 + config.broker_name
                                                 + ", which does not create groups automatically");
    return {};
  }
  if (!known->consume_enable)
    return make_error(errc::no_permission,
                      "group " + group.value + " may not consume (consumeEnable)");
  return {};
}

caf::error check_broadcasting(const group_settings* known, const group_name& group) {
  if (known == nullptr || known->consume_broadcast_enable) return {};
  return make_error(errc::no_permission,
                    "group " + group.value + " may not broadcast (consumeBroadcastEnable)");
}

/// A deferred message could replace a newer value of its key.
caf::error check_compacted(const send_batch& batch) {
  const char* fault = nullptr;
  for_each_record(batch.drafts.span(), [&](const record_view& draft) {
    if (find_property(draft.properties, property::keys).find_first_not_of(' ')
        == std::string_view::npos)
      fault = "each message needs a key";
    if (const auto type = type_of(draft.properties, batch.half);
        type == message_type::delay || type == message_type::transaction)
      fault = "it takes no delayed or transactional messages";
  });
  if (fault == nullptr) return {};
  return make_error(errc::message_illegal,
                    "topic " + batch.topic.value + " is compacted, so " + fault);
}

/// The broker needs room for its own properties. Only large drafts are parsed, and the log
/// refuses malformed ones.
caf::error check_properties(const send_batch& batch) {
  for (auto rest = batch.drafts.span(); rest.size() > sent_properties_bytes_max;) {
    const auto size = static_cast<std::size_t>(std::max(record_size(rest), 0));
    if (size == 0 || size > rest.size()) break;
    if (size > sent_properties_bytes_max)
      if (auto why =
            check_sent_properties(batch.topic.value, check_record(rest).record.properties.size()))
        return why;
    rest = rest.subspan(size);
  }
  return {};
}

} // namespace

namespace {

caf::error check_broker_writable(const broker_config& config) {
  if ((config.broker_permission & permission::write) != 0) return {};
  return make_error(errc::no_permission,
                    "broker " + config.broker_name + " does not permit sending (brokerPermission)");
}

caf::error check_topic_writable(const broker_config& config, const topic_config& topic) {
  if (topic.writable()) return {};
  return make_error(errc::no_permission, topic_here(config, topic.topic)
                                           + " does not permit sending (perm "
                                           + std::to_string(topic.perm) + ")");
}

} // namespace

caf::error check_writable(const broker_config& config, const topic_config& topic) {
  if (auto refused = check_broker_writable(config)) return refused;
  return check_topic_writable(config, topic);
}

caf::error check_send(const broker_config& config, const send_batch& batch) {
  if (auto refused = check_broker_writable(config)) return refused;
  if (config.store.enable_lmq && has_light_prefix(batch.topic.value))
    return make_error(errc::no_permission, "a light queue takes no sends; send to a topic, and "
                                           "name the queue in the property INNER_MULTI_DISPATCH");
  if (auto named = check_name(batch.topic); !named) return named.error();
  if (!is_open_to_clients(batch.topic))
    return make_error(errc::no_permission,
                      "topic " + batch.topic.value + " is written by brokers only");
  auto bytes = static_cast<std::int64_t>(batch.drafts.size());
  if (batch.count < 1 || bytes < batch.count * static_cast<std::int64_t>(record_fixed_bytes_v1))
    return make_error(errc::message_illegal, "a batch of " + std::to_string(bytes)
                                               + " bytes cannot hold " + std::to_string(batch.count)
                                               + " messages");
  const std::int64_t bytes_max =
    std::int64_t{config.store.max_message_size} + record_bytes_over_body_max;
  if (bytes > bytes_max)
    return make_error(error_reason::body_too_large,
                      "a batch of " + std::to_string(bytes) + " bytes exceeds the "
                        + std::to_string(bytes_max)
                        + " that a broker accepts in one request (maxMessageSize and 64 KiB)");
  if (batch.count > 1 && is_retry_topic(batch.topic))
    return make_error(errc::message_illegal,
                      "topic " + batch.topic.value + " accepts only one message per request");
  return check_properties(batch);
}

caf::error check_send_topic(const broker_config& config, const topic_config& topic,
                            const send_batch& batch) {
  if (auto refused = check_topic_writable(config, topic)) return refused;
  if (!is_within(batch.queue, all_queues(topic)))
    return wrong_queue(config, topic.topic, batch.queue, all_queues(topic));
  return {};
}

caf::error check_type(const topic_config& topic, const send_batch& batch) {
  if (is_compacted(topic))
    if (auto why = check_compacted(batch)) return why;
  const auto wanted = type_of(topic);
  if (wanted == message_type::any || batch.any_type) return {};
  caf::error refused;
  for_each_record(batch.drafts.span(), [&](const record_view& draft) {
    const auto type = type_of(draft.properties, batch.half);
    if (refused) return;
    if (type == wanted) {
      if (type != message_type::lite) return;
      if (const auto why = check_lite_name(find_property(draft.properties, lite_topic_property)))
        refused = make_error(errc::message_illegal, sentence(why));
      return;
    }
    refused = make_error(error_reason::wrong_message_type,
                         "topic " + topic.topic.value + " takes messages of type "
                           + std::string{name_of(wanted)} + ", not " + std::string{name_of(type)}
                           + (wanted == message_type::fifo && type == message_type::normal
                                ? "; give each message a message group"
                                : "; use another topic, or change its type"));
  });
  return refused;
}

message_type type_of(const send_batch& batch) {
  return type_of(check_record(batch.drafts.span()).record.properties, batch.half);
}

caf::expected<queue_id> queue_by_priority(const topic_config& topic, const send_batch& batch) {
  std::optional<std::int32_t> common;
  bool is_mixed = false;
  for_each_record(batch.drafts.span(), [&](const record_view& one) {
    const auto own = priority_of(find_property(one.properties, property::priority));
    is_mixed |= std::exchange(common, own).value_or(own) != own;
  });
  if (is_mixed)
    return make_error(errc::message_illegal,
                      "all messages of a batch need the same priority; send a batch for each");
  if (common.value_or(no_priority) == no_priority) return batch.queue;
  return queue_id{std::min(*common, std::max(topic.write_queues, 1) - 1)}; // it may lose all
}

caf::error check_pull_group(const broker_config& config, const group_settings* known,
                            const pull_messages& pull) {
  if (auto refused = check_readable(config)) return refused;
  if (is_tools_group(pull.group)) return {};
  if (auto refused = check_group(config, known, pull.group)) return refused;
  return pull.broadcasting ? check_broadcasting(known, pull.group) : caf::error{};
}

caf::error check_pull_topic(const broker_config& config, const topic_config* topic,
                            const pull_messages& pull) {
  if (topic == nullptr) return missing_topic(config, pull.topic);
  if (!topic->readable())
    return make_error(errc::no_permission, topic_here(config, topic->topic)
                                             + " does not permit consuming (perm "
                                             + std::to_string(topic->perm) + ")");
  if (!is_within(pull.queue, topic->read_queues))
    return wrong_queue(config, topic->topic, pull.queue, topic->read_queues);
  if (pull.count_max < 1 || pull.bytes_max < 1)
    return make_error(errc::invalid_parameter, "a pull must ask for at least one message and byte");
  return {};
}

caf::error check_queue(const broker_config& config, const topic_config* topic,
                       const topic_name& name, queue_id queue) {
  if (topic == nullptr) return missing_topic(config, name);
  if (!is_within(queue, all_queues(*topic)))
    return wrong_queue(config, name, queue, all_queues(*topic));
  return {};
}

caf::error check_join_request(const group_settings* known, const join_consumer_group& request) {
  if (request.client.value.empty())
    return make_error(errc::invalid_parameter,
                      "a member of group " + request.group.value + " must have a client id");
  if (request.model > message_model::broadcasting || request.from > consume_from::last_offset)
    return make_error(errc::invalid_parameter,
                      "the join request for group " + request.group.value + " has an unknown mode");
  if (request.sharing.strategy != popping_strategy)
    if (auto refused = check_not_lite_group(request.group, known)) return refused;
  return request.model == message_model::broadcasting ? check_broadcasting(known, request.group)
                                                      : caf::error{};
}

caf::error check_join(const broker_config& config, const group_settings* known,
                      const join_consumer_group& request) {
  if (auto refused = check_join_request(known, request)) return refused;
  if (auto refused = check_readable(config)) return refused;
  return check_group(config, known, request.group);
}

} // namespace cafmq

#include "actors/gateway/attribute_check.hpp"

#include "actors/rules/lite_rules.hpp"
#include "config/cluster_changes.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "messages/topic_retention.hpp"
#include "messages/topic_size_limit.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::string_view own_attribute_prefix = "cafmq.";

/// It chooses how Apache indexes batches, and changes nothing for clients. It is accepted and not
/// stored, because Apache would look for the queues of such a topic in another folder.
bool asks_for_batch_queues(const attribute_changes::value_type& change) {
  return change.first == "queue.type" && change.second == "BatchCQ";
}

} // namespace

caf::error check_attributes(const attribute_changes& changes) {
  // RocketMQ's defaults (TopicAttributes.java) describe what every topic does here.
  const std::map<std::string_view, std::string> fixed{{"queue.type", "SimpleCQ"}};
  for (const auto& [name, value] : changes) {
    if (value && name == message_type_attribute && !parse_message_type(*value))
      return make_error(
        errc::invalid_parameter,
        "message.type must be NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, LITE or MIXED; " + *value
          + " is not supported");
    if (value && name == lite_expiration_attribute && !parse_lite_expiration(*value))
      return make_error(errc::invalid_parameter,
                        name + " must be a number of minutes of at most 30 days, or -1");
    // Exported metadata holds the broker's own attributes, too.
    if (!value || name == message_type_attribute || name == retention_attribute
        || name == cleanup_policy_attribute || name == lite_expiration_attribute
        || name == size_limit_attribute || name == size_policy_attribute
        || name == deduplication_attribute || name.starts_with(own_attribute_prefix))
      continue;
    if (asks_for_batch_queues({name, value})) continue;
    const auto known = fixed.find(name);
    if (known == fixed.end())
      return make_error(errc::invalid_parameter,
                        "the topic attribute " + name
                          + " is not supported; only cleanup.policy, message.type, reserve.time, "
                            "size.limit, size.limit.policy, deduplication.window and "
                            "lite.topic.expiration are");
    if (*value != known->second)
      return make_error(errc::invalid_parameter, "the topic attribute " + name + " must be "
                                                   + known->second + "; " + *value
                                                   + " is not supported");
  }
  return {};
}

void drop_broker_attributes(update_topic& request) {
  const auto is_reserved = [](const auto& attribute) {
    const auto& name = attribute.first;
    return name.starts_with(own_attribute_prefix) && name != whole_cluster_attribute
           && name != inferred_scope_attribute;
  };
  // CafMQ's commands record a change for the brokers that miss it, which then apply each entry.
  auto recorded = changes_in(request.config);
  std::erase_if(recorded, is_reserved);
  std::erase_if(request.config.attributes, is_reserved);
  if (!request.changes) return record_changes(request.config, recorded);
  std::erase_if(*request.changes, is_reserved);
  std::erase_if(*request.changes, asks_for_batch_queues);
}

} // namespace cafmq::gateway

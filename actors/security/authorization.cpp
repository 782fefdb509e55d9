#include "actors/security/authorization.hpp"

#include <algorithm>
#include <string>

#include "actors/security/message_access.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::uint8_t reads = may_subscribe | may_get;
constexpr std::uint8_t uses = may_publish | reads;

/// `check_needs` appends the name.
constexpr std::string_view own_cluster = "Cluster:";

access_need cluster_need(std::uint8_t any_of) { return {std::string{own_cluster}, any_of}; }

access_need group_need(const group_name& group, std::uint8_t any_of) {
  return {"Group:" + group.value, any_of};
}

/// A lane takes its messages from its parent.
access_needs needs_to_configure(const group_name& group, const std::string* parent) {
  access_needs result{group_need(group, may_create | may_update)};
  if (parent != nullptr) result.push_back(group_need({*parent}, may_update));
  return result;
}

/// A retry topic belongs to its group, whose consumers both send and read there.
access_need topic_need(const topic_name& topic, std::uint8_t any_of) {
  if (topic.value.empty()) return {std::string{all_topics}, any_of};
  if (!is_retry_topic(topic))
    return {"Topic:" + topic.value, any_of, any_of == may_subscribe && is_internal_topic(topic)};
  if ((any_of & may_publish) != 0) any_of = (any_of & ~may_publish) | may_subscribe;
  return group_need({topic.value.substr(retry_topic_prefix.size())}, any_of);
}

access_needs consumer_needs(const group_name& group, const topic_name& topic, std::uint8_t any_of) {
  return {group_need(group, any_of), topic_need(topic, any_of)};
}

template <class Part>
access_needs consumer_needs(const group_name& group, const std::vector<Part>& parts,
                            std::uint8_t any_of) {
  access_needs result{group_need(group, any_of)};
  for (const auto& part : parts)
    if constexpr (requires { part.topic; })
      result.push_back(topic_need(part.topic, any_of));
    else
      result.push_back(topic_need(part.queue.topic, any_of));
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

/// Every user may write traces, and reply to a request.
bool is_open_to_all(const access_need& need, std::string_view cluster) {
  constexpr std::string_view kind = "Topic:";
  if (need.any_of != may_publish || !need.resource.starts_with(kind)) return false;
  const auto topic = std::string_view{need.resource}.substr(kind.size());
  return topic == trace_topic
         || (topic.starts_with(cluster) && topic.substr(cluster.size()) == reply_topic_suffix);
}

} // namespace

access_needs needs_of(const send_batch& x) { return {topic_need(x.topic, may_publish)}; }
access_needs needs_of(const recall_message& x) { return {topic_need(x.topic, may_publish)}; }
access_needs needs_of(const decide_transaction& x) { return {topic_need(x.topic, may_publish)}; }
access_needs needs_of(const end_transactions&) { return {}; }
access_needs needs_of(const join_producer_group&) { return {}; }
access_needs needs_of(const leave_producer_group&) { return {}; }
access_needs needs_of(const pull_messages& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const pop_messages& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const reclaim_popped& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const sync_lite_topics& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const query_assignment& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const join_consumer_group& x) {
  return consumer_needs(x.group, x.subscriptions, may_subscribe);
}
access_needs needs_of(const settle_popped& x) {
  return consumer_needs(x.group, x.receipts, may_subscribe);
}
access_needs needs_of(const lock_queues& x) {
  return consumer_needs(x.group, x.queues, may_subscribe);
}
access_needs needs_of(const unlock_queues& x) {
  return consumer_needs(x.group, x.queues, may_subscribe);
}
access_needs needs_of(const release_queues& x) {
  return consumer_needs(x.group, x.queues, may_subscribe);
}
access_needs needs_of(const fetch_offsets& x) { return consumer_needs(x.group, x.queues, reads); }
access_needs needs_of(const commit_offsets& x) {
  return consumer_needs(x.group, x.positions, may_subscribe | may_update);
}
access_needs needs_of(const return_messages& x) { return {group_need(x.group, may_subscribe)}; }
access_needs needs_of(const leave_consumer_group& x) {
  return {group_need(x.group, may_subscribe)};
}
access_needs needs_of(const view_message&) { return {}; }
access_needs needs_of(const read_message& x) {
  auto need = topic_need(x.topic, reads);
  need.needs_whole_name = is_internal_topic(x.topic);
  return {std::move(need)};
}
access_needs needs_of(const query_messages& x) {
  return x.topic.value.empty() ? access_needs{} : access_needs{topic_need(x.topic, reads)};
}
/// Retries and dead letters come from any topic.
access_needs needs_of(const list_scheduled& x) {
  auto result = needs_of(read_message{x.topic});
  if (mixes_topics(x.topic)) result.push_back(topic_need({}, reads));
  return result;
}
access_needs needs_of(const get_queue_bounds& x) { return {topic_need(x.topic, uses)}; }
access_needs needs_of(const search_offset& x) { return {topic_need(x.topic, uses)}; }
access_needs needs_of(const get_topic_stats& x) { return {topic_need(x.topic, uses)}; }
access_needs needs_of(const get_topic_configs& x) {
  return {x.topic.value.empty() ? cluster_need(may_get) : topic_need(x.topic, uses)};
}
access_needs needs_of(const describe_group& x) { return {group_need(x.group, reads)}; }
access_needs needs_of(const describe_lanes& x) {
  return x.group.value.empty() ? needs_of(list_groups{}) : needs_of(describe_group{x.group});
}
access_needs needs_of(const get_lag& x) { return needs_of(describe_lanes{x.group}); }
access_needs needs_of(const remove_group_topic& x) {
  return {group_need(x.group, may_update), topic_need(x.topic, reads)};
}
access_needs needs_of(const get_group_config& x) { return needs_of(describe_group{x.group}); }
access_needs needs_of(const list_groups&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_broker_status&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_traffic&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_settings&) { return {cluster_need(may_get)}; }
access_needs needs_of(const list_transactions&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_controller_status&) { return {cluster_need(may_get)}; }
access_needs needs_of(const list_replicas&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_controller_set&) { return {cluster_need(may_get)}; }
access_needs needs_of(const get_drain_status&) { return {cluster_need(may_get)}; }
access_needs needs_of(const inspect_broker&) { return {cluster_need(may_get)}; }
access_needs needs_of(const update_topic& x) {
  return {topic_need(x.config.topic, may_create | may_update)};
}
access_needs needs_of(const delete_topic& x) { return {topic_need(x.topic, may_delete)}; }
access_needs needs_of(const update_group& x) {
  const auto parent = x.attributes.find(lane_parent_attribute);
  return needs_to_configure(
    x.group, parent != x.attributes.end() && parent->second ? &*parent->second : nullptr);
}
access_needs needs_of(const configure_group& x) {
  const auto parent = x.attributes.find(lane_parent_attribute);
  return needs_to_configure(x.group, parent != x.attributes.end() ? &parent->second : nullptr);
}
access_needs needs_of(const delete_group& x) { return {group_need(x.group, may_delete)}; }
access_needs needs_of(const reset_group& x) {
  return {topic_need(x.topic, reads), group_need(x.group, may_update)};
}
access_needs needs_of(const reset_offsets& x) {
  access_needs result{group_need(x.group, may_update)};
  for (const auto& one : x.positions)
    result.push_back(topic_need(one.queue.topic, reads));
  return result;
}
access_needs needs_of(const promote_member&) { return {cluster_need(may_update)}; }
access_needs needs_of(const change_controllers&) { return {cluster_need(may_update)}; }
access_needs needs_of(const forget_reign&) { return {cluster_need(may_update)}; }
access_needs needs_of(const change_settings&) { return {cluster_need(may_update)}; }
access_needs needs_of(const access_request&) { return {cluster_need(may_update)}; }
access_needs needs_of(const administer_broker&) { return {cluster_need(may_update)}; }

caf::error check_needs(const principal& who, std::string_view cluster, access_needs needs) {
  if (!who.is_authenticated()) return who.check({});
  for (auto& need : needs) {
    if (need.resource == own_cluster) need.resource += cluster;
    if (is_open_to_all(need, cluster)) continue;
    if (auto refused = who.check(need)) return refused;
  }
  return {};
}

caf::error undeclared_operation() {
  return make_error(errc::no_permission,
                    "this operation declares no permission, so no client may request it");
}

} // namespace cafmq::gateway

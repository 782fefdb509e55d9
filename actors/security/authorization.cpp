#include "actors/security/authorization.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <type_traits>

#include "actors/security/message_access.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"
#include "messages/wire/all_messages.hpp"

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

// For the permissions in the table of requests.

access_needs nothing() { return {}; }
access_needs on_cluster(std::uint8_t any_of) { return {cluster_need(any_of)}; }
/// The session also checks `needs_super_user`, because needs count only where policies apply.
access_needs super_user() { return on_cluster(may_update); }
access_needs on_topic(const topic_name& topic, std::uint8_t any_of) {
  return {topic_need(topic, any_of)};
}
access_needs on_group(const group_name& group, std::uint8_t any_of) {
  return {group_need(group, any_of)};
}

access_needs both(access_needs first, const access_needs& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

/// What the deletion of a topic, of a group, or of the group's offsets in the topic needs.
access_needs to_delete(const group_name& group, const topic_name& topic) {
  if (group.value.empty()) return on_topic(topic, may_delete);
  if (topic.value.empty()) return on_group(group, may_delete);
  return both(on_group(group, may_update), on_topic(topic, reads));
}

/// An empty name stands for all groups.
access_needs to_show(const group_name& group) {
  return group.value.empty() ? on_cluster(may_get) : on_group(group, reads);
}

/// A lane takes its messages from its parent.
template <class Attributes>
access_needs to_configure(const group_name& group, const Attributes& attributes) {
  auto result = on_group(group, may_create | may_update);
  if (const auto found = attributes.find(lane_parent_attribute); found != attributes.end())
    if (const std::optional<std::string>& parent = found->second)
      result.push_back(group_need({*parent}, may_update));
  return result;
}

access_needs to_reset(const group_name& group, const std::vector<queue_position>& positions) {
  auto result = on_group(group, may_update);
  for (const auto& one : positions)
    result.push_back(topic_need(one.queue.topic, reads));
  return result;
}

/// Retries and dead letters come from any topic.
access_needs to_list(const topic_name& topic) {
  return both(needs_of(read_message{topic}), mixes_topics(topic) ? on_topic({}, reads) : nothing());
}

/// Whether a row's permission is the one that is checked. A name server can only ask a broker for
/// Update on the cluster.
constexpr bool is_enforced(request_receiver to, request_senders from, std::string_view permission) {
  if (from != request_senders::users) return permission == "nothing()";
  return to != request_receiver::name_server || permission == "on_cluster(may_update)";
}

/// A query for the notes of repeats needs no permission, like one in all topics: its response has
/// only those of the topics that the user may read.
template <class Request>
bool is_checked_by_record([[maybe_unused]] const Request& request) {
  if constexpr (std::is_same_v<Request, query_messages>)
    return request.topic.value == repeats_topic;
  else
    return false;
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

#define CAFMQ_NEEDS(name, reply, to, how, from, permission)                                        \
  static_assert(is_enforced(request_receiver::to, request_senders::from, #permission));            \
  CAFMQ_IF_SENT_BY_##from(access_needs needs_of(const name& x) {                                   \
    return is_checked_by_record(x) ? nothing() : (permission);                                     \
  })
CAFMQ_REQUESTS(CAFMQ_NEEDS)
#undef CAFMQ_NEEDS

access_needs needs_of(const send_batch& x) { return {topic_need(x.topic, may_publish)}; }
access_needs needs_of(const decide_transaction& x) { return {topic_need(x.topic, may_publish)}; }
access_needs needs_of(const join_producer_group&) { return {}; }
access_needs needs_of(const leave_producer_group&) { return {}; }
access_needs needs_of(const pull_messages& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const reclaim_popped& x) {
  if (x.only_ends_pops) return on_group(x.group, may_subscribe);
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const sync_lite_topics& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
}
access_needs needs_of(const query_assignment& x) {
  return consumer_needs(x.group, x.topic, may_subscribe);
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
access_needs needs_of(const read_message& x) {
  auto need = topic_need(x.topic, reads);
  need.needs_whole_name = is_internal_topic(x.topic);
  return {std::move(need)};
}
access_needs needs_of(const get_queue_bounds& x) { return {topic_need(x.topic, uses)}; }
access_needs needs_of(const search_offset& x) { return {topic_need(x.topic, uses)}; }
access_needs needs_of(const inspect_broker&) { return {cluster_need(may_get)}; }
access_needs needs_of(const reset_group& x) {
  return {topic_need(x.topic, reads), group_need(x.group, may_update)};
}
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

#include "actors/security/access_rules.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include "messages/address_pattern.hpp"
#include "messages/names.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::gateway {

namespace {

using remoting::command;
using remoting::request_code;

constexpr std::string_view trace_topic = "RMQ_SYS_TRACE_TOPIC"; // everybody writes there

std::string group_resource(std::string_view group) { return "Group:" + std::string{group}; }

/// Retry topics belong to their group: its members send and read there.
access_need topic_need(std::string_view topic, std::uint8_t any_of) {
  if (topic.starts_with(retry_topic_prefix))
    return {group_resource(topic.substr(retry_topic_prefix.size())),
            static_cast<std::uint8_t>(may_subscribe | (any_of & may_get))};
  return {"Topic:" + std::string{topic.empty() ? "*" : topic}, any_of};
}

std::string_view field(const command& request, std::string_view name) {
  const auto* value = request.find(name);
  return value == nullptr ? std::string_view{} : *value;
}

std::vector<access_need> needs_of_heartbeat(const command& request) {
  std::vector<access_need> result;
  const auto beat = remoting::read_heartbeat(request.body);
  if (!beat) return result; // it is refused anyway
  for (const auto& consumer : beat->consumers) {
    result.push_back({group_resource(consumer.group.value), may_subscribe});
    for (const auto& one : consumer.subscriptions)
      if (!is_retry_topic(one.topic)) result.push_back(topic_need(one.topic.value, may_subscribe));
  }
  return result;
}

std::vector<access_need> needs_of_locks(const command& request) {
  std::vector<access_need> result;
  const auto locks = remoting::read_locks(request.body);
  if (!locks) return result;
  result.push_back({group_resource(locks->group.value), may_subscribe});
  for (const auto& queue : locks->queues)
    result.push_back(topic_need(queue.topic.value, may_subscribe));
  return result;
}

std::vector<access_need> needs_of_acks(const command& request) {
  std::vector<access_need> result;
  const auto acks = remoting::read_batch_ack(request.body);
  if (!acks) return result;
  for (const auto& one : *acks) {
    result.push_back({group_resource(one.group.value), may_subscribe});
    result.push_back(topic_need(one.queue.topic.value, may_subscribe));
  }
  return result;
}

std::vector<access_need> needs_of_question(const command& request) {
  const auto query = remoting::read_assignment_query(request.body);
  if (!query) return {};
  return {topic_need(query->topic.value, may_subscribe),
          {group_resource(query->group.value), may_subscribe}};
}

/// A topic, and a group that reads it.
std::vector<access_need> needs_to_read(const command& request, std::uint8_t any_of) {
  return {topic_need(field(request, "topic"), any_of),
          {group_resource(field(request, "consumerGroup")), any_of}};
}

std::vector<access_need> needs_to_send(std::string_view topic) {
  if (topic == trace_topic) return {};
  return {topic_need(topic, may_publish)};
}

/// `words_before_colon:name`, with one * at its end, or everything.
struct matched {
  bool does = false;
  std::size_t closeness = 0;
};

matched match(std::string_view pattern, std::string_view resource) {
  constexpr std::size_t whole = 1'000;
  if (pattern == "*") return {true, 0};
  if (!pattern.ends_with('*')) return {pattern == resource, whole};
  pattern.remove_suffix(1);
  return {resource.starts_with(pattern), pattern.size()};
}

/// Of the entries that say something, the last in this order counts.
bool is_granted(const access_user& user, std::string_view resource, int action,
                std::uint32_t client_address) {
  using rank = std::tuple<bool, std::size_t, bool>;
  std::optional<rank> best;
  for (const auto& entry : user.entries) {
    const auto [does, closeness] = match(entry.resource, resource);
    if (!does || (entry.actions & action) == 0
        || (!entry.sources.empty() && !names_address(entry.sources, client_address)))
      continue;
    best = std::max(best, std::optional{rank{!entry.is_default, closeness, !entry.allows}});
  }
  return best && !std::get<2>(*best);
}

} // namespace

std::vector<access_need> needs_of(const command& request) {
  constexpr std::uint8_t reads = may_subscribe | may_get, looks = may_publish | reads;
  const auto topic = [&] { return field(request, "topic"); };
  switch (static_cast<request_code>(request.code)) {
    case request_code::send_message:
    case request_code::recall_message: return needs_to_send(topic());
    case request_code::send_message_v2:
    case request_code::send_batch_message: return needs_to_send(field(request, "b"));
    case request_code::send_reply: // whoever was asked may answer,
    case request_code::send_reply_v2:
    case request_code::end_transaction:    // and end what it has begun
    case request_code::view_message_by_id: // `check_reading` says, when the message is known
    case request_code::check_client_config: return {};
    case request_code::pull_message:
    case request_code::lite_pull_message:
    case request_code::pop_message:
    case request_code::ack_message:
    case request_code::change_invisible_time: return needs_to_read(request, may_subscribe);
    case request_code::batch_ack_message: return needs_of_acks(request);
    case request_code::query_consumer_offset: return needs_to_read(request, reads);
    case request_code::update_consumer_offset:
      return needs_to_read(request, may_subscribe | may_update);
    case request_code::send_message_back:
      return {{group_resource(field(request, "group")), may_subscribe}};
    case request_code::heart_beat: return needs_of_heartbeat(request);
    case request_code::lock_queues:
    case request_code::unlock_queues: return needs_of_locks(request);
    case request_code::unregister_client:
      if (const auto group = field(request, "consumerGroup"); !group.empty())
        return {{group_resource(group), may_subscribe}};
      return {};
    case request_code::get_consumer_list:
    case request_code::get_consume_stats:
    case request_code::get_consumer_connections:
      return {{group_resource(field(request, "consumerGroup")), reads}};
    case request_code::query_assignment: return needs_of_question(request);
    case request_code::query_message: return {topic_need(topic(), reads)};
    case request_code::search_offset_by_timestamp:
    case request_code::get_max_offset:
    case request_code::get_min_offset:
    case request_code::get_earliest_message_time:
    case request_code::get_topic_config:
    case request_code::get_topic_stats: return {topic_need(topic(), looks)};
    case request_code::update_topic: return {topic_need(topic(), may_create | may_update)};
    case request_code::delete_topic: return {topic_need(topic(), may_delete)};
    case request_code::update_group: {
      const auto group = remoting::read_group(request.body);
      return {{group_resource(group ? group->group.value : "*"), may_create | may_update}};
    }
    case request_code::delete_group:
      return {{group_resource(field(request, "groupName")), may_delete}};
    case request_code::reset_offsets:
      return {topic_need(topic(), reads), {group_resource(field(request, "group")), may_update}};
    case request_code::get_all_topic_configs:
    case request_code::get_broker_config:
    case request_code::get_broker_runtime_info:
    case request_code::get_all_groups:
    case request_code::get_group:
    case request_code::get_consume_time_span:
    case request_code::get_broker_consume_stats:
    case request_code::get_topics_of_group:
    case request_code::get_subscription_of_group:
    case request_code::get_groups_of_topic: return {{"Cluster:*", may_get}};
    default: return {{"Cluster:*", may_update}};
  }
}

bool may(const access_user& user, const access_need& need, std::uint32_t client_address) {
  if (user.is_super) return true;
  for (int action = 1; action < may_all; action <<= 1)
    if ((need.any_of & action) != 0 && is_granted(user, need.resource, action, client_address))
      return true;
  return false;
}

caf::error check_access(const access_list& rules, const command& request,
                        std::uint32_t client_address) {
  if (names_address(rules.trusted_sources, client_address)) return {};
  const auto name = field(request, remoting::access_key_field);
  if (name.empty())
    return make_error(errc::no_permission,
                      "the request names no user; give the client an access key and its secret");
  const auto user = rules.users.find(name);
  const auto is_known = user != rules.users.end() && user->second.is_enabled;
  if (is_known && names_address(user->second.trusted_sources, client_address)) return {};
  if (!is_known || !remoting::is_signed_with(request, user->second.secret))
    return make_error(errc::no_permission,
                      "access key " + std::string{name} + " is unknown, or its secret is another");
  for (const auto& need : needs_of(request))
    if (!may(user->second, need, client_address))
      return make_error(errc::no_permission,
                        "user " + std::string{name} + " may not do that with " + need.resource);
  return {};
}

caf::error check_reading(const access_list& rules, std::string_view name,
                         std::uint32_t client_address, std::string_view topic) {
  if (names_address(rules.trusted_sources, client_address)) return {};
  const auto user = rules.users.find(name);
  if (user != rules.users.end()
      && (names_address(user->second.trusted_sources, client_address)
          || may(user->second, topic_need(topic, may_subscribe | may_get), client_address)))
    return {};
  return make_error(errc::no_permission,
                    "user " + std::string{name} + " may not read messages of the topic it is in");
}

} // namespace cafmq::gateway

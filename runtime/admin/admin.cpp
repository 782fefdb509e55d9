#include "runtime/admin/admin.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "actors/rules/topic_attributes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/deduplication.hpp"
#include "messages/topic_retention.hpp"
#include "messages/topic_size_limit.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/broker_drain.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/dead_letter_questions.hpp"
#include "runtime/admin/forget_requests.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/health_requests.hpp"
#include "runtime/admin/lag_requests.hpp"
#include "runtime/admin/life_questions.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/missed_deletion_requests.hpp"
#include "runtime/admin/operation_requests.hpp"
#include "runtime/admin/replication_questions.hpp"
#include "runtime/admin/reset_questions.hpp"
#include "runtime/admin/site_promotion.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/admin/unread_queues.hpp"
#include "runtime/client/client_core.hpp"
#include "runtime/client/outbox.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

void topic_alteration::apply_to(topic_config& topic) const {
  topic.read_queues = read_queues.value_or(topic.read_queues);
  topic.write_queues = write_queues.value_or(topic.write_queues);
  topic.perm = perm.value_or(topic.perm);
  topic.order = order.value_or(topic.order);
  if (retention)
    merge_attributes(topic, {{retention_attribute, retention->count() > 0
                                                     ? std::optional{retention_value(*retention)}
                                                     : std::nullopt}});
  if (size_limit_bytes == 0)
    topic.attributes.erase(size_limit_attribute);
  else if (size_limit_bytes)
    topic.attributes[size_limit_attribute] = size_limit_text(*size_limit_bytes);
  if (expires_at_size_limit == true)
    topic.attributes[size_policy_attribute] = expire_size_policy;
  else if (expires_at_size_limit || size_limit_bytes == 0)
    topic.attributes.erase(size_policy_attribute);
  if (deduplication_window == std::chrono::seconds{0})
    topic.attributes.erase(deduplication_attribute);
  else if (deduplication_window && deduplication_window != deduplication_window_of(topic))
    topic.attributes[deduplication_attribute] = deduplication_window_text(*deduplication_window);
  if (type == message_type::any)
    merge_attributes(topic, {{message_type_attribute, std::nullopt}});
  else if (type)
    merge_attributes(topic, {{message_type_attribute, std::string{name_of(*type)}}});
}

bool ensured_topic::is_complete() const {
  return std::ranges::all_of(brokers, [](const auto& broker) {
    return broker.second.outcome == topic_outcome::created
           || broker.second.outcome == topic_outcome::was_there;
  });
}

admin::admin(const client& client) : cluster_(std::make_unique<cluster_questions>(client.core())) {}
admin::~admin() = default;
admin::admin(admin&&) noexcept = default;
admin& admin::operator=(admin&&) noexcept = default;

result<std::vector<broker_info>> admin::brokers() {
  return result_of([&] { return cluster_->brokers(); });
}
result<std::vector<missing_broker>> admin::missing_brokers() {
  return result_of([&] { return cluster_->info().missing; });
}
result<std::vector<name_server_report>> admin::name_servers() {
  return result_of([&] { return administration::name_servers(*cluster_); });
}
result<std::vector<store_finding>> admin::findings(const broker_info& broker) {
  return result_of([&] { return administration::findings_at(*cluster_, broker); });
}
result<missing_broker> admin::forget_broker(const broker_name& broker) {
  return result_of(
    [&] { return administration::forget_replicas(*cluster_, broker).replicas.back(); });
}
result<broker_status> admin::status(const broker_info& broker) {
  return result_of([&] {
    auto answer = cluster_->try_broker<broker_status>(broker, get_broker_status{});
    if (!answer) refuse(answer.error());
    return std::move(*answer);
  });
}
std::vector<result<broker_status>> admin::statuses(const std::vector<broker_info>& brokers) {
  std::vector<result<broker_status>> found;
  for (auto& answer : cluster_->ask_all<broker_status>(brokers, get_broker_status{}))
    if (answer)
      found.emplace_back(std::move(*answer));
    else
      found.emplace_back(failure_of(answer.error()));
  return found;
}
result<std::map<std::string, broker_traffic>> admin::traffic() {
  return result_of([&] {
    const auto brokers = cluster_->brokers();
    std::map<std::string, broker_traffic> counted;
    auto answers = cluster_->ask_all<broker_traffic>(brokers, get_traffic{});
    for (std::size_t i = 0; i < brokers.size(); ++i)
      if (answers[i]) counted[brokers[i].address] = std::move(*answers[i]);
    return counted;
  });
}
result<broker_settings> admin::settings(const broker_info& broker) {
  return result_of([&] { return cluster_->ask_broker<broker_settings>(broker, get_settings{}); });
}
result<access_answer> admin::access(const broker_info& broker, const access_request& request) {
  return result_of([&] { return cluster_->ask_broker<access_answer>(broker, request); });
}
result<std::vector<controller_report>>
admin::controllers(const std::vector<std::string>& addresses) {
  return result_of([&] { return administration::controllers(*cluster_, addresses); });
}
result<std::vector<broker_replicas>> admin::replicas(const std::string& leader) {
  return result_of([&] {
    auto found = administration::replicas_at(*cluster_, leader);
    if (!found) refuse(found.error());
    return std::move(found->brokers);
  });
}
result<promotion> admin::promote(const broker_name& broker, std::int64_t member) {
  return result_of([&] {
    return administration::promote(*cluster_, broker, member, administration::promoted_for::choice);
  });
}

result<promotion> admin::switch_over(const broker_name& broker, std::int64_t member) {
  return result_of([&] {
    return administration::promote(*cluster_, broker, member,
                                   administration::promoted_for::restart);
  });
}

result<promotion> admin::force_promote(const broker_name& broker, std::int64_t member,
                                       const std::string& address) {
  return result_of(
    [&] { return administration::force_promote(*cluster_, broker, member, address); });
}

result<std::vector<site_promotion>> admin::promote_site(const std::string& site, bool is_forced) {
  return result_of([&] { return administration::promote_site(*cluster_, site, is_forced); });
}

result<done> admin::send_again(const send_batch& message, const broker_name& broker) {
  return result_of([&] { return administration::send_again(*cluster_, message, broker); });
}

result<done> admin::send_again(const send_batch& message, const broker_name& broker,
                               wall_time_ms time, log_position position) {
  return result_of([&] {
    return administration::send_again(
      *cluster_, administration::as_key_copy(*cluster_, message, time, position), broker);
  });
}
result<std::map<broker_name, topic_config>> admin::topic_settings(const topic_name& topic) {
  return result_of([&] { return administration::topic_settings(*cluster_, topic); });
}
result<std::vector<topic_config>> admin::topics_of(const broker_info& broker,
                                                   const topic_name& topic) {
  return result_of(
    [&] { return cluster_->ask_broker<topic_configs>(broker, get_topic_configs{topic}).topics; });
}

result<changed_topic> admin::create_topic(const topic_config& topic, const broker_choice& where) {
  return result_of([&] { return administration::create_topic(*cluster_, topic, where); });
}
result<ensured_topic> admin::ensure_topic(const topic_name& topic, const topic_alteration& wanted,
                                          const broker_choice& where) {
  return result_of([&] { return administration::ensure_topic(*cluster_, topic, wanted, where); });
}
result<changed_topic> admin::update_topic(const topic_name& topic, const topic_alteration& change,
                                          const broker_choice& where, unread_policy unread) {
  return result_of(
    [&] { return administration::update_topic(*cluster_, topic, change, where, unread); });
}
result<std::vector<unread_messages>> admin::unread(const unread_query& query) {
  return result_of([&] { return administration::find_unread(*cluster_, query); });
}
result<std::vector<unreachable_broker>> admin::absent_masters(const broker_choice& where) {
  return result_of([&] { return administration::absent_masters(*cluster_, where); });
}
result<changed_topic> admin::delete_topic(const topic_name& topic, const broker_choice& where) {
  return result_of(
    [&] { return administration::delete_topic_everywhere(*cluster_, topic, where); });
}
result<std::vector<topic_name>> admin::topics(bool with_system_topics) {
  return result_of([&] {
    std::vector<topic_name> names;
    for (auto& each : administration::topic_summaries(*cluster_, {}, with_system_topics))
      names.push_back(std::move(each.topic));
    return names;
  });
}
result<std::vector<topic_summary>> admin::topic_summaries(const std::string& pattern,
                                                          bool with_system_topics) {
  return result_of(
    [&] { return administration::topic_summaries(*cluster_, pattern, with_system_topics); });
}
result<topic_route> admin::route(const topic_name& topic) {
  return result_of([&] { return cluster_->route(topic); });
}
result<std::vector<topic_queue>> admin::topic_queues(const topic_name& topic) {
  return result_of([&] {
    auto whole = administration::describe_topic(*cluster_, topic);
    if (!whole.unreachable.empty()) {
      const auto& [queues, problem, missing_ms] = whole.unreachable.front();
      refuse(errc::broker_not_exist, "broker " + queues.broker.value + ": " + problem);
    }
    return std::move(whole.queues);
  });
}
result<topic_description> admin::describe_topic(const topic_name& topic) {
  return result_of([&] { return administration::describe_topic(*cluster_, topic); });
}

result<group_overview> admin::groups(bool fresh) {
  return result_of([&] { return administration::groups(*cluster_, fresh); });
}
result<consumer_group> admin::describe_group(const group_name& group) {
  return result_of([&] {
    return administration::describe_group(*cluster_, group, administration::queue_scope::all);
  });
}
result<deleted_group> admin::delete_group(const group_name& group) {
  return result_of([&] { return administration::delete_group(*cluster_, group); });
}

result<group_move> admin::move_group(const group_name& group, const topic_name& topic,
                                     const group_target& target, bool only_shows) {
  return result_of(
    [&] { return administration::move_group(*cluster_, group, topic, target, only_shows); });
}

result<group_settings> admin::settings(const group_name& group) {
  return result_of([&] { return administration::settings_of(*cluster_, group); });
}
result<group_settings> admin::update_group(const group_name& group,
                                           const group_alteration& change) {
  return result_of([&] { return administration::update_group(*cluster_, group, change).settings; });
}
result<group_updated> admin::create_or_update_group(const group_name& group,
                                                    const group_alteration& change) {
  return result_of([&] { return administration::update_group(*cluster_, group, change); });
}
result<deleted_group> admin::remove_group_topic(const group_name& group, const topic_name& topic) {
  return result_of(
    [&] { return administration::remove_topic_from_group(*cluster_, group, topic); });
}

result<lane_status> admin::update_lane(const group_name& parent, const group_name& lane,
                                       const lane_alteration& change) {
  return result_of([&] { return administration::update_lane(*cluster_, parent, lane, change); });
}

result<dead_letter_overview> admin::dead_letter_counts() {
  return result_of([&] { return administration::dead_letter_counts(*cluster_); });
}
result<std::vector<received_message>> admin::dead_letters(const group_name& group,
                                                          std::int64_t count_max, bool with_resent,
                                                          std::size_t bytes_max) {
  return result_of([&] {
    return administration::dead_letters(*cluster_, group, count_max, with_resent, bytes_max);
  });
}
result<std::int64_t> admin::resend_dead_letters(const group_name& group, std::int64_t count_max) {
  return result_of(
    [&] { return administration::resend_dead_letters(*cluster_, group, count_max); });
}

result<transaction_overview> admin::open_transactions(std::int32_t count_max) {
  return result_of([&] { return administration::open_transactions(*cluster_, count_max); });
}
result<transaction_overview> admin::parked_transactions(std::int32_t count_max) {
  return result_of([&] { return administration::parked_transactions(*cluster_, count_max); });
}
result<waiting_transaction> admin::describe_transaction(const std::string& id) {
  return result_of([&] { return administration::describe_transaction(*cluster_, id); });
}
result<transaction_end> admin::resolve_transaction(const std::string& id, transaction_state state) {
  return result_of([&] { return administration::resolve_transaction(*cluster_, id, state); });
}

result<message_life> admin::life_of(const std::string& id, const topic_name& topic) {
  return result_of([&] { return administration::life_of(*cluster_, id, topic); });
}
result<message_recalled> admin::recall_message(const std::string& id) {
  return result_of([&] { return administration::recall_message(*cluster_, id); });
}

result<scheduled_list> admin::scheduled_messages(const scheduled_query& query) {
  return result_of([&] { return administration::scheduled_messages(*cluster_, query); });
}

result<message_recalled> admin::recall_scheduled(const scheduled_message& message) {
  return result_of([&] { return administration::recall_scheduled(*cluster_, message); });
}

result<received_message> admin::view_message(const std::string& id, const topic_name& topic) {
  return result_of([&] { return administration::view_message(*cluster_, id, topic); });
}
result<std::vector<received_message>> admin::query_messages(const topic_name& topic,
                                                            const std::string& key, int count_max,
                                                            wall_time_ms begin, wall_time_ms end) {
  return result_of(
    [&] { return administration::query_messages(*cluster_, topic, key, count_max, begin, end); });
}
result<std::vector<received_message>> admin::messages_between(const topic_name& topic,
                                                              wall_time_ms begin, wall_time_ms end,
                                                              int count_max,
                                                              std::size_t bytes_max) {
  return result_of([&] {
    return administration::messages_between(*cluster_, topic, begin, end, count_max, bytes_max);
  });
}
result<std::vector<received_message>> admin::messages_at(const message_queue& queue,
                                                         std::int64_t offset, int count_max) {
  return result_of(
    [&] { return administration::messages_at(*cluster_, queue, offset, count_max); });
}

result<changed_replicas> admin::change_settings(const cafmq::change_settings& wanted,
                                                const broker_choice& where,
                                                const std::string& address) {
  return result_of(
    [&] { return administration::change_settings_on(*cluster_, wanted, where, address); });
}

result<broker_name> admin::drain(const broker_name& broker, const broker_name& target) {
  return result_of([&] { return administration::begin_drain(*cluster_, broker, target); });
}

result<drain_status> admin::drain_progress(const broker_name& broker) {
  return result_of([&] { return administration::drain_progress(*cluster_, broker); });
}

result<done> admin::cancel_drain(const broker_name& broker) {
  return result_of([&] { return administration::cancel_drain(*cluster_, broker); });
}

result<controller_set> admin::change_controllers(const std::vector<std::string>& added,
                                                 const std::vector<std::string>& removed) {
  return result_of(
    [&] { return administration::change_controller_set(*cluster_, added, removed); });
}

} // namespace cafmq

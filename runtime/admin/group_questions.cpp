#include "runtime/admin/group_questions.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "actors/rules/group_rules.hpp"
#include "actors/rules/group_start.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"
#include "runtime/admin/lag_requests.hpp"
#include "runtime/admin/missed_deletion_requests.hpp"
#include "runtime/admin/operation_requests.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/admin/unstarted_queues.hpp"

namespace cafmq::administration {

namespace {

/// What each reachable master answers, and those that do not.
template <class Reply>
struct poll {
  std::vector<std::pair<broker_name, Reply>> answers;
  std::vector<unreachable_broker> unreachable;
  std::vector<broker_info> responders{};
};

/// Asks all masters. One that does not know the group has answered, with nothing to say.
template <class Reply, class Request>
poll<Reply> ask_masters(const cluster_questions& cluster, const Request& request,
                        [[maybe_unused]] queue_scope scope = queue_scope::reported) {
  auto [masters, missing] = cluster.find_masters();
  poll<Reply> result{{}, std::move(missing)};
  std::vector<caf::expected<Reply>> answers;
  if constexpr (std::is_same_v<Request, get_lag>) {
    answers = lag_reports_of(cluster, masters, request);
    if (scope == queue_scope::all) add_unstarted_queues(cluster, masters, answers);
  } else {
    answers = cluster.ask_all<Reply>(masters, request);
  }
  for (std::size_t i = 0; i < masters.size(); ++i) {
    const auto& broker = masters[i];
    if (answers[i]) result.responders.push_back(broker);
    if (answers[i])
      result.answers.emplace_back(broker.name, std::move(*answers[i]));
    else if (const auto code = code_of(answers[i].error()); code == errc::no_permission)
      refuse(broker, answers[i].error());
    else if (code != errc::group_not_exist)
      result.unreachable.push_back(
        {broker.name, "broker " + broker.name.value + " at " + broker.address
                        + " does not respond: " + sentence(answers[i].error())});
  }
  return result;
}

void add(const std::vector<topic_lag>& from, std::vector<topic_lag>& whole) {
  for (const auto& lag : from) {
    auto known = std::ranges::lower_bound(whole, lag.topic, {}, &topic_lag::topic);
    if (known == whole.end() || known->topic != lag.topic) {
      whole.insert(known, lag);
      continue;
    }
    known->messages += lag.messages;
    known->waiting_since = older(known->waiting_since, lag.waiting_since);
  }
}

/// Members join every broker, and each broker has queues of its own.
void add(const group_summary& from, group_summary& whole) {
  if (from.members > whole.members) {
    whole.members = from.members;
    whole.model = from.model;
    whole.subscriptions = from.subscriptions;
  }
  whole.lag += from.lag;
  whole.stuck_queues += from.stuck_queues;
  whole.silent_members = std::max(whole.silent_members, from.silent_members);
  whole.subscription_sets = std::max(whole.subscription_sets, from.subscription_sets);
  whole.waiting_since = older(whole.waiting_since, from.waiting_since);
  add(from.topics, whole.topics);
  std::vector<client_id> clients;
  std::ranges::set_union(from.clients, whole.clients, std::back_inserter(clients));
  whole.clients = std::move(clients);
}

void add(const group_description& from, const broker_name& broker, consumer_group& whole) {
  for (const auto& member : from.members) {
    auto [known, is_new] = whole.members.try_emplace(member.client);
    auto& [silent_ms, subscriptions, queues] = known->second;
    silent_ms = is_new ? member.silent_ms : std::min(silent_ms, member.silent_ms);
    subscriptions = member.subscriptions;
    for (const auto& queue : member.queues)
      queues.push_back({queue.topic, broker, queue.id});
  }
  for (const auto& queue : from.queues) {
    const message_queue name{queue.queue.topic, broker, queue.queue.id};
    whole.queues.emplace(name, queue);
    // A remoting member chooses its queues itself, so it owns them without an assignment.
    if (const auto owner = whole.members.find(queue.owner);
        owner != whole.members.end() && std::ranges::count(owner->second.queues, name) == 0)
      owner->second.queues.push_back(name);
  }
}

[[noreturn]] void refuse_unknown(const group_name& group,
                                 const std::vector<unreachable_broker>& unreachable) {
  if (unreachable.empty())
    refuse(errc::group_not_exist, "there is no consumer group " + group.value);
  refuse(errc::broker_not_exist, "no reachable broker has a consumer group " + group.value
                                   + ", and " + unreachable.front().problem);
}

} // namespace

group_settings settings_at(const cluster_questions& cluster, const broker_info& broker,
                           const group_name& group) {
  const auto found = cluster.try_broker<group_config>(broker, get_group_config{group});
  return found ? found->settings.value_or(group_settings{}) : group_settings{};
}

group_overview groups(const cluster_questions& cluster, bool fresh) {
  auto heard = ask_masters<lag_report>(cluster, get_lag{{}, fresh}, queue_scope::all);
  lag_details_table details;
  std::map<std::pair<group_name, bool>, group_summary> known;
  for (const auto& [broker, list] : heard.answers)
    for (const auto& one : list.groups) {
      const auto& summary = one.group.summary;
      if (summary.consumers) add_details(one.details, details[summary.group]);
      if (!summary.consumers && summary.members == 0) continue; // it has ended
      auto [entry, is_new] = known.try_emplace({summary.group, summary.consumers}, summary);
      if (!is_new) add(summary, entry->second);
    }
  if (!heard.unreachable.empty())
    for (auto& [name, one] : details)
      one.accuracy = lag_accuracy::unknown;
  group_overview all{{},
                     std::move(heard.unreachable),
                     lanes_of(cluster, heard.responders, {}).groups,
                     std::move(details)};
  for (auto& [name, summary] : known)
    all.groups.push_back(std::move(summary));
  return all;
}

consumer_group describe_group(const cluster_questions& cluster, const group_name& group,
                              queue_scope scope) {
  if (group.value.empty()) refuse_unknown(group, {});
  auto heard = ask_masters<lag_report>(cluster, get_lag{group, true}, scope);
  std::erase_if(heard.answers, [](const auto& answer) { return answer.second.groups.empty(); });
  if (heard.answers.empty()) refuse_unknown(group, heard.unreachable);
  const auto consumes = [](const auto& answer) {
    return answer.second.groups.front().group.summary.consumers;
  };
  if (std::ranges::any_of(heard.answers, consumes)) // elsewhere only producers may have the name
    std::erase_if(heard.answers, [&](const auto& answer) { return !consumes(answer); });
  consumer_group whole;
  for (const auto& [broker, report] : heard.answers) {
    const auto& part = report.groups.front().group;
    add_details(report.groups.front().details, whole.details);
    if (whole.summary.group.value.empty())
      whole.summary = part.summary;
    else
      add(part.summary, whole.summary);
    add(part, broker, whole);
  }
  if (!heard.unreachable.empty()) whole.details.accuracy = lag_accuracy::unknown;
  whole.unreachable = std::move(heard.unreachable);
  auto flow = lanes_of(cluster, heard.responders, group);
  whole.lanes = std::move(flow.groups);
  whole.rate_limit = flow.rate_limit;
  whole.is_paused = whole.details.is_paused;
  const auto configs = cluster.ask_all<group_config>(heard.responders, get_group_config{group});
  for (std::size_t i = 0; i < configs.size(); ++i) {
    if (!configs[i] || !configs[i]->settings) continue;
    if (i == 0) whole.is_paused |= !configs[i]->settings->consume_enable;
    for (const auto& one : configs[i]->settings->observed.start.topics)
      if (one.topic_created == awaited_topic)
        whole.awaited_topics[one.topic].push_back(heard.responders[i].name);
  }
  return whole;
}

group_settings settings_of(const cluster_questions& cluster, const group_name& group) {
  auto heard = ask_masters<group_description>(cluster, cafmq::describe_group{group, false});
  std::erase_if(heard.answers, [](const auto& one) { return !one.second.summary.consumers; });
  if (heard.answers.empty()) refuse_unknown(group, heard.unreachable);
  // A change of nothing. Brokers that do not know the group would make it.
  const auto broker = cluster.masters({.broker = heard.answers.front().first.value}).front();
  return cluster.ask_broker<group_updated>(broker, cafmq::update_group{group}).settings;
}

cafmq::update_group group_request(const group_name& group, const group_alteration& change) {
  cafmq::update_group request{group};
  if (change.retries) request.retry_times_max = *change.retries;
  if (change.may_consume) request.consume_enable = *change.may_consume ? 1 : 0;
  if (change.is_fifo) request.consume_orderly = *change.is_fifo ? 1 : 0;
  if (change.lite_parent)
    request.attributes[lite_parent_attribute] = set_or_removed(change.lite_parent->value);
  if (const auto& is_exclusive = change.has_exclusive_lite_topics)
    request.attributes[lite_model_attribute] =
      *is_exclusive ? lite_model_exclusive : lite_model_shared;
  if (change.rate_limit)
    request.attributes[rate_limit_attribute] =
      set_or_removed(*change.rate_limit == 0 ? "" : std::to_string(*change.rate_limit));
  return request;
}

group_updated update_group(const cluster_questions& cluster, const group_name& group,
                           const group_alteration& change) {
  const auto request = group_request(group, change);
  group_updated whole{{}, true};
  for (const auto& broker : cluster.masters()) {
    auto one = cluster.ask_broker<group_updated>(broker, request);
    whole = {std::move(one.settings), whole.is_new && one.is_new};
  }
  return whole;
}

void check_group_deletion(const consumer_group& known) {
  const auto& group = known.summary.group;
  if (!known.summary.consumers)
    refuse(errc::group_not_exist,
           "group " + group.value + " is a producer group, which disappears with its last member");
  if (known.summary.members > 0)
    refuse(errc::no_permission, "group " + group.value + " has "
                                  + std::to_string(known.summary.members) + " members, such as "
                                  + known.members.begin()->first.value
                                  + "; stop them before you delete it");
  const auto own = std::ranges::find(known.lanes, group, &lane_status::group);
  if (own == known.lanes.end()) return;
  if (own->state == lane_state::parent && known.lanes.size() > 1)
    refuse(errc::no_permission, "group " + group.value + " has the lane "
                                  + known.lanes[1].group.value + "; close and delete that first");
  if (own->state != lane_state::parent && own->state != lane_state::closed)
    refuse(errc::no_permission,
           "group " + group.value + " is a lane of group " + own->parent.value
             + (own->state == lane_state::handing_over ? "; " : "; close it, and ")
             + "wait until cafmq group show lists it as closed");
}

/// First looks for members everywhere, so that no part of a living group is deleted.
deleted_group delete_group(const cluster_questions& cluster, const group_name& group) {
  check_group_deletion(describe_group(cluster, group));
  deleted_group result;
  delete_everywhere(cluster, {{}, group}, {}, [&] {
    auto deleted = ask_masters<group_deleted>(cluster, cafmq::delete_group{group});
    result.unreachable = std::move(deleted.unreachable);
    for (const auto& [broker, answer] : deleted.answers)
      result.brokers.push_back(broker);
  });
  for (const auto& topic : {retry_topic_of(group), dead_letter_topic_of(group)})
    delete_everywhere(cluster, {{}, {}, topic}, {}, [&] {
      try {
        delete_topic(cluster, topic, {});
      } catch (const refused& end) {
        if (end.why.code != errc::topic_not_exist) throw;
      }
    });
  return result;
}

queue_offset committed_offset(const cluster_questions& cluster, const broker_info& broker,
                              const group_name& group, const local_queue& queue) {
  const auto known = cluster.ask_broker<committed_offsets>(broker, fetch_offsets{group, {queue}});
  return known.positions.empty() ? no_offset : known.positions.front().offset;
}

} // namespace cafmq::administration

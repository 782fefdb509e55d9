#include "actors/broker/groups/group_reports_actor.hpp"

#include <utility>

#include "actors/broker/groups/lane_report_actor.hpp"
#include "actors/broker/lanes/lane_coordinator_actor.hpp"
#include "actors/broker/shared/step_limit.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "messages/message_type.hpp"
#include "messages/operations.hpp"

namespace cafmq {

group_reports::requests::behavior_type group_reports::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::groups, this, &group_reports::list),
    broker_.while_serving(service::groups, this, &group_reports::describe),
    broker_.while_serving(service::groups, this, &group_reports::report_lag),
    broker_.while_serving(service::groups, this, &group_reports::snapshot_lag),
    broker_.while_serving(service::groups, this, &group_reports::report_lanes),
    broker_.while_serving(service::groups, this, &group_reports::list_broadcasters),
    [this](const get_lag_facts& from) { return list_facts(from); });
}

const lag_monitor_handle& group_reports::running_monitor() {
  if (monitor_) return monitor_;
  monitor_ = ports_.make_lag_monitor();
  broker_.actor()->monitor(monitor_);
  broker_.send(monitor_, list_facts({group_name{}, group_name{}, topic_name{}}));
  return monitor_;
}

void group_reports::end_monitor() {
  if (monitor_) broker_.end_child(std::exchange(monitor_, nullptr));
}

bool group_reports::handle_down(const caf::actor_addr& who) {
  if (!monitor_ || monitor_.address() != who) return false;
  monitor_ = nullptr;
  return true;
}

bool group_reports::can_be_described(const group_name& group) const {
  return !group.value.empty() && (broker_.settings_of(group) != nullptr || producers_.find(group));
}

caf::result<group_list> group_reports::list(const list_groups& request) {
  return broker_.actor()->delegate(running_monitor(), request);
}

caf::result<group_description> group_reports::describe(const describe_group& request) {
  if (!can_be_described(request.group)) return no_group(broker_.config(), request.group);
  if (request.fresh) return broadcasts_.describe(running_monitor(), request);
  return broker_.actor()->delegate(running_monitor(), request);
}

caf::result<encoded_lag_report> group_reports::report_lag(const get_lag& request) {
  if (!request.group.value.empty() && !can_be_described(request.group))
    return no_group(broker_.config(), request.group);
  return broker_.actor()->delegate(running_monitor(), request);
}

caf::result<lag_snapshot> group_reports::snapshot_lag(const get_lag_snapshot& request) {
  return broker_.actor()->delegate(running_monitor(), request);
}

caf::result<lane_report> group_reports::report_lanes(const describe_lanes& request) {
  const auto& lanes = ports_.lanes();
  lane_report draft;
  if (const auto* settings = broker_.settings_of(request.group))
    draft.rate_limit = rate_limit_of(*settings);
  if (!lanes.has_lanes()) return draft;
  return broker_.actor()->delegate(spawn_lane_report(broker_.actor()->system(), std::move(draft),
                                                     running_monitor(), lanes.published()),
                                   request);
}

caf::result<broadcast_member_list>
group_reports::list_broadcasters(const list_broadcast_members& request) {
  return broker_.actor()->delegate(broker_.metadata_store(), request);
}

std::optional<lag_group_facts> group_reports::facts_of(const group_name& group) const {
  const auto* settings = broker_.settings_of(group);
  if (settings == nullptr) return std::nullopt;
  const auto family = ports_.lanes().family_of(group);
  return lag_group_facts{consumers_.filters().of(group, settings->observed.filters), family,
                         !settings->consume_enable};
}

lag_topic_facts group_reports::facts_of(const topic_config& topic) const {
  return {topic.created, type_of(topic) == message_type::fifo,
          is_split_by_lanes(topic.topic, broker_.config())};
}

lag_facts_changed group_reports::list_facts(const get_lag_facts& from) const {
  lag_facts_changed page;
  page.rest.consumers = visit_slice(broker_.groups(), from.consumers, [&](const auto& one) {
    page.consumers.emplace(one.first, facts_of(one.first));
  });
  page.rest.producers = visit_slice(producers_.all(), from.producers, [&](const auto& one) {
    page.producers.emplace(one.first, one.second.actor);
  });
  page.rest.topics = visit_slice(broker_.topics(), from.topics, [&](const auto& one) {
    page.topics.emplace(one.first, facts_of(one.second));
  });
  return page;
}

void group_reports::update(const std::set<group_name>& groups) {
  if (!monitor_) return;
  lag_facts_changed changes;
  for (const auto& group : groups) {
    changes.consumers.emplace(group, facts_of(group));
    changes.producers.emplace(group, producers_.find(group));
  }
  broker_.send(monitor_, std::move(changes));
}

void group_reports::update(const topic_name& topic) {
  if (!monitor_) return;
  lag_facts_changed changes;
  auto& facts = changes.topics[topic];
  if (const auto* config = broker_.find_topic(topic)) facts = facts_of(*config);
  broker_.send(monitor_, std::move(changes));
}

} // namespace cafmq

#include "actors/broker/dispatch/broker_lag_actor.hpp"

#include <utility>

#include "actors/broker/dispatch/broker_broadcasts_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/lane_report_actor.hpp"
#include "actors/broker/shared/step_limit.hpp"
#include "actors/rules/group_rules.hpp"
#include "messages/message_type.hpp"

namespace cafmq::front_door {

namespace {

const group_desk::entry& entry_or_empty(const state& broker, const group_name& group) {
  static const group_desk::entry empty{};
  const auto found = broker.groups->entries.find(group);
  return found == broker.groups->entries.end() ? empty : found->second;
}

std::optional<lag_group_facts> lag_facts_of(const state& broker, const group_name& group) {
  const auto* settings = settings_of(broker, group);
  if (settings == nullptr) return std::nullopt;
  const auto family = broker.lanes->family_of(group);
  return lag_group_facts{
    entry_or_empty(broker, group).unsaved_filters.value_or(settings->observed.filters), family,
    settings->consume_orderly || settings->observed.is_ordered
      || (family && family->has_ordered_parent),
    !settings->consume_enable};
}

lag_topic_facts lag_facts_of(const state& broker, const topic_config& topic) {
  return {topic.created, type_of(topic) == message_type::fifo,
          is_split_by_lanes(topic.topic, broker.config)};
}

const lag_monitor_handle& running_lag_monitor(pointer self) {
  auto& broker = self->state;
  auto& actor = broker.groups->lag_monitor;
  if (actor) return actor;
  actor = broker.parts.make_lag_monitor(self->system(), caf::actor_cast<lag_host_handle>(self));
  self->monitor(actor);
  self->send(actor, list_lag_facts(broker, {group_name{}, group_name{}, topic_name{}}));
  return actor;
}

bool can_be_described(const state& broker, const group_name& group) {
  return !group.value.empty()
         && (settings_of(broker, group) != nullptr || entry_or_empty(broker, group).producers);
}

} // namespace

caf::result<group_list> take_list(pointer self, const list_groups& request) {
  return self->delegate(running_lag_monitor(self), request);
}

caf::result<group_description> describe(pointer self, const describe_group& request) {
  if (!can_be_described(self->state, request.group)) return no_group(self->state, request.group);
  if (request.fresh) return describe_with_broadcasts(self, running_lag_monitor(self), request);
  return self->delegate(running_lag_monitor(self), request);
}

caf::result<encoded_lag_report> report_lag(pointer self, const get_lag& request) {
  if (!request.group.value.empty() && !can_be_described(self->state, request.group))
    return no_group(self->state, request.group);
  return self->delegate(running_lag_monitor(self), request);
}

caf::result<lag_snapshot> snapshot_lag(pointer self, const get_lag_snapshot& request) {
  return self->delegate(running_lag_monitor(self), request);
}

caf::result<lane_report> report_lanes(pointer self, const describe_lanes& request) {
  const auto& lanes = *self->state.lanes;
  lane_report draft;
  if (const auto* settings = settings_of(self->state, request.group))
    draft.rate_limit = rate_limit_of(*settings);
  if (!lanes.has_lanes()) return draft;
  return self->delegate(spawn_lane_report(self->system(), std::move(draft),
                                          running_lag_monitor(self), lanes.published()),
                        request);
}

caf::result<found_group_actor> find_group(pointer self, const find_group_actor& request) {
  if (settings_of(self->state, request.group) == nullptr)
    return no_group(self->state, request.group);
  auto promise = self->make_response_promise<found_group_actor>();
  with_group(self, request.group, [=](const caf::expected<consumer_group_handle>& made) mutable {
    if (made)
      promise.deliver(found_group_actor{caf::actor_cast<publishing_group_handle>(*made)});
    else
      promise.deliver(made.error());
  });
  return promise;
}

lag_facts_changed list_lag_facts(const state& broker, const get_lag_facts& from) {
  lag_facts_changed page;
  page.rest.consumers = visit_slice(broker.groups->on_disk, from.consumers, [&](const auto& one) {
    page.consumers.emplace(one.first, lag_facts_of(broker, one.first));
  });
  page.rest.producers = visit_slice(broker.groups->entries, from.producers, [&](const auto& one) {
    if (one.second.producers) page.producers.emplace(one.first, one.second.producers);
  });
  page.rest.topics = visit_slice(topics_of(broker).by_name(), from.topics, [&](const auto& one) {
    page.topics.emplace(one.first, lag_facts_of(broker, one.second));
  });
  return page;
}

void update_lag_monitor(pointer self, const std::set<group_name>& groups) {
  const auto& broker = self->state;
  if (!broker.groups->lag_monitor) return;
  lag_facts_changed changes;
  for (const auto& group : groups) {
    changes.consumers.emplace(group, lag_facts_of(broker, group));
    changes.producers.emplace(group, entry_or_empty(broker, group).producers);
  }
  self->send(broker.groups->lag_monitor, std::move(changes));
}

void update_lag_monitor(pointer self, const topic_name& topic) {
  const auto& broker = self->state;
  if (!broker.groups->lag_monitor) return;
  lag_facts_changed changes;
  auto& facts = changes.topics[topic];
  if (const auto* config = topics_of(broker).find(topic)) facts = lag_facts_of(broker, *config);
  self->send(broker.groups->lag_monitor, std::move(changes));
}

void end_lag_monitor(pointer self) {
  const auto actor = std::exchange(self->state.groups->lag_monitor, nullptr);
  if (!actor) return;
  self->demonitor(actor.address());
  self->send_exit(actor, caf::exit_reason::user_shutdown);
}

bool bury_lag_monitor(const state& broker, const caf::actor_addr& who) {
  auto& actor = broker.groups->lag_monitor;
  if (!actor || actor.address() != who) return false;
  actor = nullptr;
  return true;
}

} // namespace cafmq::front_door

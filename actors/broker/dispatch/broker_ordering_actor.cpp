#include "actors/broker/dispatch/broker_ordering_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/message_type.hpp"

namespace cafmq::front_door {

namespace {

/// The rest between rounds that achieve nothing doubles up to the longest.
constexpr std::chrono::milliseconds shortest_layout_rest{5};
constexpr std::int32_t layout_rest_doublings = 7;
/// One topic is compared this often without a cause, which finds a broker that was removed.
constexpr std::uint32_t ticks_per_comparison = 5;

bool leads_topic(const state& broker, const ordered_pointer& topic) {
  return duty_of(broker) == broker_duty::leading && find_ordered(broker, topic->name) == topic;
}

/// Pre: `leads_topic`.
layout_share own_share(const state& broker, const ordered_topic& topic) {
  const auto& config = *open_topic(broker, topic.name);
  if ((config.perm & routed_permission(broker) & permission::write) != 0)
    return {.queues = config.write_queues};
  const auto stored = topic.record.layout.find({broker.config.broker_name});
  return {.is_retired = is_drained_of(broker, topic.name)
                        || (stored != topic.record.layout.end() && stored->second.is_retired)};
}

bool needs_round(const state& broker, const ordered_pointer& topic) {
  if (!leads_topic(broker, topic) || topic->is_suspended) return false;
  const auto own = own_share(broker, *topic);
  const auto stored = topic->record.layout.find({broker.config.broker_name});
  return !topic->record.is_agreed || stored == topic->record.layout.end()
         || stored->second.queues != own.queues || stored->second.is_retired != own.is_retired;
}

void end_layout_round(pointer self, const ordered_pointer& topic, std::string problem = {}) {
  if (!problem.empty()) ++self->state.ordering->name_server_turn; // another may know more
  topic->problem = std::move(problem);
  const auto rest = shortest_layout_rest * (1 << topic->idle_rounds);
  topic->idle_rounds = std::min(topic->idle_rounds + 1, layout_rest_doublings);
  call_later(self, rest, [=] {
    topic->has_round = false;
    if (topic->wants_round || needs_round(self->state, topic))
      want_round(self, topic);
    else if (topic->problem.empty())
      topic->idle_rounds = 0;
  });
}

void store_layout(pointer self, const ordered_pointer& topic, const layout_record& record) {
  save_layout(self, {topic->name, encode_layout_record(record)}, [=](const caf::error& why) {
    topic->is_adopting = false;
    if (!why) topic->idle_rounds = 0;
    end_layout_round(self, topic, why ? "cannot store its queue layout: " + sentence(why) : "");
  });
}

/// The barrier must lie behind the sends that are still on their way to the log.
void begin_adoption(pointer self, const ordered_pointer& topic, const queue_layout& layout) {
  const auto store = [=](const caf::error& why) {
    const auto& broker = self->state;
    if (why || !leads_topic(broker, topic)) {
      topic->is_adopting = false;
      return end_layout_round(self, topic, "cannot store its queue layout: " + sentence(why));
    }
    const auto& config = *open_topic(broker, topic->name);
    std::vector<std::int64_t> ends;
    for (queue_id id; id.value < std::max(config.read_queues, config.write_queues); ++id.value)
      ends.push_back(broker.parts.stored_end({topic->name, id}).value);
    auto record = topic->record;
    adopt_layout(record, layout, std::move(ends));
    store_layout(self, topic, record);
  };
  topic->is_adopting = true;
  flush_queues(self, topic->name, [=] {
    make_request(self, self->state.parts.commit_log, caf::infinite, sync_log{})
      .then([=](const log_synced&) { store({}); }, store);
  });
}

void take_layouts(pointer self, const ordered_pointer& topic, const layout_reports& reports) {
  using step = layout_decision::step;
  const auto& broker = self->state;
  if (!leads_topic(broker, topic)) return end_layout_round(self, topic);
  auto decision =
    decide_layout(topic->record, own_share(broker, *topic), reports, broker.config.retired_brokers);
  if (decision.next != step::wait) topic->is_suspended = decision.next == step::suspend;
  if (decision.next == step::adopt) return begin_adoption(self, topic, decision.layout);
  if (decision.next != step::agree) return end_layout_round(self, topic, decision.problem);
  auto record = topic->record;
  agree_on_layout(record, std::move(decision.holders));
  store_layout(self, topic, record);
}

void begin_layout_round(pointer self, const ordered_pointer& topic) {
  topic->wants_round = false;
  look_up_peers(self, topic->name, [=](caf::expected<std::set<broker_name>> peers) {
    if (!peers) return end_layout_round(self, topic, "has no route: " + sentence(peers.error()));
    for (const auto& [broker, share] : topic->record.layout)
      if (!share.is_retired) peers->insert(broker);
    ask_for_layouts(self, *peers, {topic->name, version_of(topic->record.layout)},
                    [=](const layout_reports& reports) { take_layouts(self, topic, reports); });
  });
}

/// The first topic with a problem is compared until it has none.
void report_layout_problem(pointer self) {
  std::string text;
  for (const auto& [name, topic] : self->state.ordering->topics) {
    if (topic->problem.empty() || !leads_topic(self->state, topic)) continue;
    if (topic->idle_rounds == layout_rest_doublings)
      text = "FIFO topic " + name.value + " " + topic->problem;
    want_round(self, topic);
    break;
  }
  auto& board = self->state.parts.counters->layout_problem;
  if (!text.empty() && text != board.last()) log::warn("brokers-disagree", text);
  board.post(std::move(text));
}

} // namespace

ordered_pointer find_ordered(const state& broker, const topic_name& topic) {
  const auto found = broker.ordering->topics.find(topic);
  const bool is_open =
    found != broker.ordering->topics.end() && open_topic(broker, topic) != nullptr;
  return is_open ? found->second : nullptr;
}

void call_later(pointer self, std::chrono::milliseconds delay, std::function<void()> then) {
  auto& ordering = *self->state.ordering;
  ordering.reminders.emplace(++ordering.last_reminder, std::move(then));
  if (delay.count() == 0) return self->send(self, ordering_reminder{ordering.last_reminder});
  self->delayed_send(self, delay, ordering_reminder{ordering.last_reminder});
}

void take_reminder(pointer self, const ordering_reminder& due) {
  self->state.ordering->reminders.extract(due.number).mapped()();
}

void want_round(pointer self, const ordered_pointer& topic) {
  topic->wants_round = leads_topic(self->state, topic);
  if (topic->wants_round && !std::exchange(topic->has_round, true))
    call_later(self, {}, [=] { begin_layout_round(self, topic); });
}

void begin_ordering(pointer self) {
  self->state.ordering = std::make_shared<ordering_state>();
  for (const auto& topic : topics_of(self->state).all())
    refresh_layout(self, topic.topic);
}

void refresh_layout(pointer self, const topic_name& name) {
  auto& broker = self->state;
  const auto* config = topics_of(broker).find(name);
  if (config == nullptr || type_of(*config) != message_type::fifo || !broker.parts.stored_end) {
    broker.ordering->topics.erase(name);
    return;
  }
  auto& topic = broker.ordering->topics[name];
  if (!topic || topic->record.topic_created != config->created)
    topic = std::make_shared<ordered_topic>();
  topic->name = name;
  topic->record = layout_record_of(*config, broker.config.broker_name);
  topic->fingerprint = fingerprint_of(topic->record.layout);
  topic->is_confirmed = false;
  if (needs_round(broker, topic)) want_round(self, topic);
}

void tend_layouts(pointer self) {
  auto& ordering = *self->state.ordering;
  for (const auto& [name, topic] : ordering.topics)
    if (needs_round(self->state, topic)) want_round(self, topic);
  report_layout_problem(self);
  if (++ordering.ticks % ticks_per_comparison != 0 || ordering.topics.empty()) return;
  auto next = ordering.topics.upper_bound(ordering.last_compared);
  if (next == ordering.topics.end()) next = ordering.topics.begin();
  ordering.last_compared = next->first;
  want_round(self, next->second);
}

bool are_layouts_settled(const state& broker) {
  return std::ranges::none_of(broker.ordering->topics,
                              [&](const auto& one) { return needs_round(broker, one.second); });
}

caf::error check_layout(pointer self, const send_batch& batch) {
  if (batch.layout == 0) return {};
  const auto topic = find_ordered(self->state, batch.topic);
  if (!topic || topic->is_suspended) return {};
  if (topic->record.is_agreed && !topic->is_adopting && topic->fingerprint == batch.layout)
    return {};
  want_round(self, topic);
  return make_layout_error(
    "topic " + batch.topic.value + " "
    + (topic->problem.empty() ? "needs a current route; try again" : topic->problem));
}

} // namespace cafmq::front_door

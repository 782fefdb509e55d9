#include <algorithm>

#include "actors/broker/lanes/lane_state_actor.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "messages/codec/record.hpp"
#include "messages/groups.hpp"

namespace cafmq::lanes {

namespace {

queue_offset last_record_before(const pulled_messages& found, queue_offset end) {
  auto last = no_offset;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (record.offset < end) last = record.offset;
  });
  return last;
}

pulled_messages move_back(pointer self, const local_pull& pull, queue_offset to, bool restarts) {
  auto moved = nothing_yet(pull);
  moved.status = restarts ? pull_status::offset_illegal : pull_status::no_matched_message;
  moved.next = to;
  if (restarts)
    self->broker
      .request(self->broker.handle(),
               commit_offsets{pull.group, {}, {{{pull.topic, pull.queue}, to}}})
      .then([](const offsets_committed&) {}, [](const caf::error&) {});
  return moved;
}

/// Accepts exactly what one of them does. Nothing: no single filter can.
std::optional<message_filter> union_of(const std::vector<message_filter>& filters) {
  for (const auto& wide : filters)
    if (std::ranges::all_of(filters, [&](const auto& one) { return covers(wide, one); }))
      return wide;
  std::set<std::int32_t> codes;
  for (const auto& one : filters) {
    if (!one.properties.empty()) return std::nullopt;
    codes.insert(one.codes.begin(), one.codes.end());
  }
  return message_filter{{codes.begin(), codes.end()}};
}

std::vector<message_filter> filters_of_topic(const std::vector<subscription>& subscriptions,
                                             const topic_name& topic) {
  std::vector<message_filter> result;
  for (const auto& one : subscriptions)
    if (one.topic == topic)
      if (const auto parsed = subscription_expression::parse(one.expression, one.type))
        result.push_back(parsed->filter());
  return result;
}

lane_subscription wanted_subscription(pointer self, const lane_family& family,
                                      const topic_name& topic, const group_name& lane) {
  const auto& all = family.history.subscriptions;
  const auto stored = all.contains(topic) && all.at(topic).contains(lane) ? all.at(topic).at(lane)
                                                                          : lane_subscription{};
  auto& seen = state_of(self, family)->groups[lane];
  auto wanted = seen.subscriptions[topic].wanted().value_or(stored);
  if (!family.is_ordered) return wanted;
  if (family.unordered.contains(lane)
      && seen.last_pull > self->broker.now() - subscription_watch::filter_memory)
    return {.is_excluded = true};
  // With a narrower filter, both groups would work on the messages of one key at the same time.
  const auto of_parent = parent_filter(self, family, topic).value_or(message_filter{});
  const auto is_narrower = [&](const message_filter& one) { return !covers(one, of_parent); };
  return std::ranges::any_of(wanted.filters, is_narrower) ? lane_subscription{.is_excluded = true}
                                                          : wanted;
}

} // namespace

std::optional<message_filter> parent_filter(pointer self, const lane_family& family,
                                            const topic_name& topic) {
  const auto* settings = self->broker.settings_of(family.parent);
  if (settings != nullptr)
    if (const auto all = filters_of_topic(settings->observed.selections, topic); !all.empty())
      return union_of(all);
  const auto& readers = state_of(self, family)->readers;
  if (const auto reader = readers.find(topic); reader != readers.end())
    return reader->second.filter;
  if (settings != nullptr)
    if (const auto last = filters_of_topic(settings->observed.filters, topic); !last.empty())
      return last.front();
  return message_filter{};
}

std::map<topic_name, lane_subscriptions>
wanted_subscriptions(pointer self, const lane_family& family, const group_descriptions& groups) {
  const auto now = self->broker.now();
  const auto is_gone = [&](const topic_name& topic) {
    return self->broker.open_topic(topic) == nullptr;
  };
  std::set<topic_name> topics;
  for (const auto& [topic, periods] : family.history.topics)
    topics.insert(topic);
  for (const auto& [topic, lanes] : family.history.subscriptions)
    topics.insert(topic);
  std::erase_if(topics, is_gone);
  std::map<topic_name, lane_subscriptions> result;
  for (const auto& [lane, definition] : family.lanes) {
    auto& seen = state_of(self, family)->groups[lane];
    if (definition.is_closed) {
      seen.subscriptions.clear();
      continue;
    }
    std::erase_if(seen.subscriptions, [&](const auto& one) { return is_gone(one.first); });
    const auto& summary = groups.at(lane).summary;
    const bool has_consumers = summary.members > summary.silent_members
                               || seen.last_read > now - subscription_watch::unread_limit / 2;
    for (const auto& topic : topics) {
      const bool subscribes =
        std::ranges::count(summary.subscriptions, topic, &subscription::topic) > 0;
      seen.subscriptions[topic].note_consumers(has_consumers && !subscribes, now);
      if (auto wanted = wanted_subscription(self, family, topic, lane);
          wanted != lane_subscription{})
        result[topic].emplace(lane, std::move(wanted));
    }
  }
  return result;
}

period_usage usage_of(pointer self, const lane_family& family, const group_descriptions& groups,
                      const topic_config& topic) {
  const auto& first = family.periods_of(topic).front();
  const auto& seen = *state_of(self, family);
  const auto is_past_start = [&](const group_queue& one) {
    return one.queue.topic == topic.topic && one.committed > first.offset_in(one.queue.id);
  };
  // A consumer continues behind what a former master has given it, even if it has committed
  // nothing.
  return {!seen.own_topics.contains(topic.topic) || seen.parent_reads.contains(topic.topic)
            || std::ranges::any_of(groups.at(family.parent).queues, is_past_start),
          parent_filter(self, family, topic.topic).value_or(message_filter{})};
}

} // namespace cafmq::lanes

namespace cafmq {

void lane_coordinator::note_read(const lane_family& family, const lane_read& read) {
  auto* const self = state_.get();
  auto& seen = *state_of(self, family);
  auto& own = seen.groups[read.group];
  own.last_seen = own.last_read = self->broker.now();
  const auto& topic = read.topic.topic;
  if (read.filter == nullptr || !is_split_by_lanes(topic, self->broker.config())) return;
  if (read.group == family.parent) {
    seen.readers[topic] = {*read.filter, read.pops};
    return;
  }
  if (!read.pops) own.last_pull = self->broker.now();
  own.subscriptions[topic].note_read(*read.filter, self->broker.now());
  if (!family.is_inactive(read.group) && !family.admits(read.group, read.topic, *read.filter))
    apply_lanes(self, family.parent, {});
}

void lane_coordinator::note_grant(const lane_family& family, const group_name& group,
                                  const topic_config& topic, const read_policy& policy) {
  auto* const self = state_.get();
  auto& seen = *state_of(self, family);
  if (policy.selects && group == family.parent) seen.parent_reads.insert(topic.topic);
  if (!policy.is_held || !is_split_by_lanes(topic.topic, self->broker.config())) return;
  if (!family.is_settled(topic))
    seen.new_topics.insert(topic.topic);
  else if (family.awaits_first_read(topic))
    seen.first_reads.insert(topic.topic);
  else
    return;
  apply_lanes(self, family.parent, {});
}

std::optional<caf::result<pulled_messages>>
lane_coordinator::replay(const family_pointer& family, local_pull& pull, read_grant& grant) {
  auto* const self = state_.get();
  const auto& replays = state_of(self, *family)->replays;
  const auto known = replays.find({pull.topic, pull.queue});
  if (known == replays.end() || pull.group != family->parent || !grant.policy.selects)
    return std::nullopt;
  const auto replay = known->second;
  const auto& sender = self->broker.actor()->current_sender();
  const lane_replay::consumer who{pull.client, sender ? sender->id() : 0};
  if (const auto next = replay->admit(who, pull.from); next != pull.from)
    return lanes::move_back(self, pull, next, replay->is_restarted());
  auto starts = replay->starts();
  starts[pull.group] = replay->passed();
  grant.policy.selects = std::make_shared<const record_selector>(
    selector_for(family, *self->broker.open_topic(pull.topic), pull.queue, starts));
  auto promise = self->broker.promise<pulled_messages>();
  self->broker
    .request(self->ports.reader_of(pull.group),
             granted<local_pull>{pull, std::make_shared<const read_grant>(std::move(grant))})
    .then(
      [=, from = pull.from](pulled_messages& found) mutable {
        replay->delivered(who, from, lanes::last_record_before(found, replay->end()), found.next);
        promise.deliver(std::move(found));
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return caf::result<pulled_messages>{promise};
}

std::vector<get_unfinished> lane_coordinator::holders_of(const get_unfinished& request) const {
  auto* const self = state_.get();
  const auto family = family_of(request.group);
  if (!family) return {request};
  std::vector<get_unfinished> result{{family->parent, retry_topic_of(family->parent), {}},
                                     {family->parent, request.topic, request.ends}};
  const auto& periods = family->periods_of(*self->broker.open_topic(request.topic));
  for (const auto& lane : family->groups())
    if (std::ranges::any_of(periods, [&](const auto& one) { return one.waits_for(lane); }))
      result.push_back({lane, request.topic, request.ends});
  return result;
}

} // namespace cafmq

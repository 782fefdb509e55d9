#include <algorithm>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/lane_state_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/broker/dispatch/rate_limits_actor.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::front_door {

namespace {

/// A request that is held back gets an empty response after this time.
constexpr std::chrono::milliseconds lane_poll_interval{250};

template <class Reply>
caf::result<Reply> hold_request(pointer self, std::chrono::milliseconds suspend,
                                const Reply& empty) {
  auto promise = self->make_response_promise<Reply>();
  call_later(self, std::clamp(suspend, {}, lane_poll_interval),
             [=]() mutable { promise.deliver(empty); });
  return promise;
}

/// A new broker learns its cluster's topics before the groups, of which any may be a lane or FIFO.
bool awaits_groups(const state& broker) {
  return broker.has_joined_cluster && broker.parts.counters->may_lack_groups
         && duty_of(broker) == broker_duty::leading;
}

/// A slave can have a message before it has applied the change of lanes that precedes it.
bool knows_owners(pointer self, const lane_family& family, const topic_config& topic) {
  if (duty_of(self->state) == broker_duty::following) return false;
  const bool is_new = !family.history.rules.empty() && family.periods_of(topic).empty();
  if (!is_new && family.wanted_rules() == family.history.rules) return true;
  state_of(self->state, family)->new_topics.insert(topic.topic);
  apply_lanes(self, family.parent, {});
  return false;
}

queue_offset last_record_before(const pulled_messages& found, queue_offset end) {
  auto last = no_offset;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (record.offset < end) last = record.offset;
  });
  return last;
}

pulled_messages move_back(pointer self, const pull_messages& pull, queue_offset to, bool restarts) {
  auto moved = nothing_yet(pull);
  moved.status = restarts ? pull_status::offset_illegal : pull_status::no_matched_message;
  moved.next = to;
  if (restarts)
    make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                 commit_offsets{pull.group, {}, {{{pull.topic, pull.queue}, to}}})
      .then([](const offsets_committed&) {}, [](const caf::error&) {});
  return moved;
}

caf::result<pulled_messages> read_own_messages(pointer self, const family_pointer& family,
                                               pull_messages& pull,
                                               const message_queue_handle& queue) {
  const auto& replays = state_of(self->state, *family)->replays;
  const auto known = replays.find({pull.topic, pull.queue});
  const auto replay =
    known != replays.end() && pull.group == family->parent && pull.purpose == pull_purpose::consume
      ? known->second
      : nullptr;
  const lane_replay::consumer who{pull.client, original_sender(self)};
  group_starts starts{{pull.group, {}}};
  if (replay) {
    if (const auto next = replay->admit(who, pull.from); next != pull.from)
      return move_back(self, pull, next, replay->is_restarted());
    starts = replay->starts();
    starts[pull.group] = replay->passed();
  }
  pull.selects = std::make_shared<const record_selector>(
    selector_for(family, *open_topic(self->state, pull.topic), pull.queue, starts));
  auto promise = self->make_response_promise<pulled_messages>();
  make_request(self, queue, caf::infinite, pull)
    .then(
      [=](pulled_messages& found) mutable {
        if (family_of(self->state, pull.group) != family) found = nothing_yet(pull);
        found.suggested_member = 0;
        if (replay)
          replay->delivered(who, pull.from, last_record_before(found, replay->end()), found.next);
        deliver_in_order(self, pull, std::move(found), promise);
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

} // namespace

std::optional<caf::result<pulled_messages>> pull_in_lane(pointer self, pull_messages& pull,
                                                         const message_queue_handle& queue) {
  const auto& broker = self->state;
  if (awaits_groups(broker) && !is_tools_group(pull.group)
      && is_of_applications(pull.topic, broker.config))
    return hold_request(self, pull.suspend, nothing_yet(pull));
  const auto family = family_of(broker, pull.group);
  if (!family || pull.broadcasting || pull.purpose == pull_purpose::other) return std::nullopt;
  const auto seen = state_of(broker, *family);
  const bool is_of_member = pull.purpose == pull_purpose::consume;
  if (is_of_member) seen->groups[pull.group].last_seen = self->clock().now();
  if (is_of_member && family->hands_over(pull.group, pull.topic))
    return hold_request(self, pull.suspend, nothing_yet(pull));
  if (pull.group != family->parent && pull.topic.value.starts_with(light_prefix))
    return make_error(errc::no_permission,
                      "group " + pull.group.value
                        + " is a lane, and lanes do not work with light queues");
  if (!is_split_by_lanes(broker, pull.topic)) return std::nullopt;
  if (pull.group == family->parent) {
    seen->readers[pull.topic] = {pull.filter, !is_of_member};
    seen->is_ordered |= pull.purpose == pull_purpose::ordered_pop;
  }
  if (!knows_owners(self, *family, *open_topic(broker, pull.topic)))
    return hold_request(self, pull.suspend, nothing_yet(pull));
  return read_own_messages(self, family, pull, queue);
}

std::optional<caf::result<popped_messages>> pop_in_lane(pointer self, const pop_messages& pop) {
  if (awaits_groups(self->state)) return hold_request(self, pop.suspend, popped_messages{});
  const auto family = family_of(self->state, pop.group);
  if (!family) return std::nullopt;
  if (!pop.is_handover)
    state_of(self->state, *family)->groups[pop.group].last_seen = self->clock().now();
  if (pop.is_handover == family->hands_over(pop.group, pop.topic)) return std::nullopt;
  return hold_request(self, pop.suspend, popped_messages{});
}

std::vector<get_unfinished> holders_of(const state& broker, const get_unfinished& request) {
  const auto family = family_of(broker, request.group);
  if (!family) return {request};
  std::vector<get_unfinished> result{{family->parent, retry_topic_of(family->parent), {}},
                                     {family->parent, request.topic, request.ends}};
  const auto& periods = family->periods_of(*open_topic(broker, request.topic));
  for (const auto& lane : family->groups())
    if (std::ranges::any_of(periods, [&](const auto& one) { return one.waits_for(lane); }))
      result.push_back({lane, request.topic, request.ends});
  return result;
}

std::optional<lane_change> lane_change_within(const state& broker, const pull_messages& pull,
                                              const pulled_messages& found, queue_offset from) {
  const auto family = pull.selects ? family_of(broker, pull.group) : nullptr;
  const auto* topic = family ? open_topic(broker, pull.topic) : nullptr;
  if (topic == nullptr || found.status == pull_status::offset_illegal) return std::nullopt;
  const auto& periods = family->periods_of(*topic);
  for (std::size_t i = 0; i < periods.size(); ++i) {
    const auto at = periods[i].offset_in(pull.queue);
    if (at < from || at >= found.next || !may_gain_keys(*family, periods, i, pull.group)) continue;
    std::vector<std::int64_t> ends(static_cast<std::size_t>(pull.queue.value));
    ends.push_back(at.value);
    auto holders = holders_of(broker, {pull.group, pull.topic, std::move(ends)});
    std::erase_if(
      holders, [&](const auto& one) { return one.group == pull.group && one.topic == pull.topic; });
    return lane_change{at, std::move(holders), state_of(broker, *family)->is_ordered};
  }
  return std::nullopt;
}

} // namespace cafmq::front_door

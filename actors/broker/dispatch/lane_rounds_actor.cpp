#include <algorithm>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/lane_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

/// A master looks at the groups of a family, and stores what follows for its history.
struct lane_round {
  family_pointer family;
  state_pointer seen;
  lane_history history; ///< as it is to be
  group_descriptions groups{};
};
using round_pointer = std::shared_ptr<lane_round>;

bool is_current(const state& broker, const lane_round& round) {
  return duty_of(broker) == broker_duty::leading
         && family_of(broker, round.family->parent) == round.family;
}

/// After a change of the family, its own too, another one begins at once.
void end_lane_round(pointer self, const round_pointer& round, const caf::error& why = {}) {
  auto& seen = *round->seen;
  const auto& parent = round->family->parent;
  seen.has_round = false;
  seen.groups[parent].problem = why ? "its lanes cannot be updated: " + sentence(why) : "";
  if (!why && !is_current(self->state, *round)) apply_lanes(self, parent, {});
  if (seen.has_round) return;
  for (const auto& one : std::exchange(seen.waiting, {}))
    one();
}

void store_history(pointer self, const round_pointer& round) {
  if (!is_current(self->state, *round) || round->history == round->family->history)
    return end_lane_round(self, round);
  const update_group change{.group = round->family->parent,
                            .lane_history = encode_lane_history(round->history)};
  make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite, change)
    .then([=](const group_updated&) { end_lane_round(self, round); },
          [=](const caf::error& why) { end_lane_round(self, round, why); });
}

/// After a crash, a parent must not resume before a period that was dropped.
void store_behind_progress(pointer self, const round_pointer& round) {
  const auto& parent = round->family->parent;
  const auto fail = [=](const caf::error& why) { end_lane_round(self, round, why); };
  with_group(self, parent, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    make_request(self, caf::actor_cast<ordered_group_handle>(*group), caf::infinite,
                 get_unfinished{})
      .then([=](const unfinished_messages&) { store_history(self, round); }, fail);
  });
}

/// A parent without members still consumes the topics in which it has offsets.
std::vector<topic_config> topics_of_family(const state& broker, const lane_round& round) {
  auto names = std::exchange(round.seen->new_topics, {});
  for (const auto& [topic, periods] : round.history.topics)
    names.insert(topic);
  const auto& parent = round.groups.at(round.family->parent).summary;
  for (const auto& one : parent.subscriptions)
    names.insert(one.topic);
  for (const auto& one : parent.topics)
    if (parent.subscriptions.empty()) names.insert(one.topic);
  std::vector<topic_config> result;
  for (const auto& name : names)
    if (const auto* topic = open_topic(broker, name);
        topic != nullptr && is_split_by_lanes(broker, name))
      result.push_back(*topic);
  return result;
}

/// The new rules begin behind everything that was read under the former ones.
void change_rules(pointer self, const round_pointer& round) {
  const auto topics = topics_of_family(self->state, *round);
  const countdown open{topics.size(), [=](const caf::error&) {
                         const auto& broker = self->state;
                         round->history.rules = round->family->wanted_rules();
                         round->history.since = broker.parts.clock();
                         for (const auto& topic : topics) {
                           const auto& periods = round->family->periods_of(topic);
                           const auto count = std::max<std::int64_t>(
                             {topic.read_queues, topic.write_queues,
                              periods.empty() ? 0 : std::ssize(periods.back().offsets)});
                           std::vector<std::int64_t> ends;
                           for (queue_id id; id.value < count; ++id.value)
                             ends.push_back(broker.parts.stored_end({topic.topic, id}).value);
                           begin_period(round->history, topic, std::move(ends));
                         }
                         store_history(self, round);
                       }};
  for (const auto& topic : topics) {
    end_pulls_of(self, topic.topic, round->family->groups());
    flush_queues(self, topic.topic, [=] { open.finish(); });
  }
}

/// A lane's consumer may have begun at the end of a queue whose first messages have expired.
queue_offset where_lanes_began(const lane_round& round, const local_queue& queue) {
  queue_offset result;
  for (const auto& [lane, definition] : round.family->lanes)
    if (const auto* known = queue_in(round.groups.at(lane), queue))
      result = std::max({result, known->committed, known->min.value > 0 ? known->max : result});
  return result;
}

/// The family has read nothing of it under these rules, so they apply since their time.
void add_topic(pointer self, const round_pointer& round, const topic_config& topic) {
  const auto starts =
    std::make_shared<std::vector<std::int64_t>>(static_cast<std::size_t>(topic.read_queues));
  const countdown open{starts->size(), [=](const caf::error& why) {
                         if (why) return end_lane_round(self, round, why);
                         begin_period(round->history, topic, *starts);
                         store_history(self, round);
                       }};
  for (local_queue queue{topic.topic, {0}}; auto& start : *starts) {
    make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                 search_offset{queue.topic, queue.id, round->history.since})
      .then(
        [=, &start](const found_offset& found) {
          start = std::max(found.offset, where_lanes_began(*round, queue)).value;
          open.finish();
        },
        open);
    ++queue.id.value;
  }
}

/// The time counts only while the parent has consumers, which could take over.
void find_absent_lanes(pointer self, lane_round& round) {
  constexpr std::chrono::seconds long_poll{30};
  const auto now = self->clock().now();
  const auto& family = *round.family;
  auto& seen = round.seen->groups;
  for (const auto& [name, group] : round.groups)
    if (group.summary.members > group.summary.silent_members) seen[name].last_seen = now;
  const bool has_parent = seen[family.parent].last_seen > now - long_poll;
  round.history.absent.clear();
  for (const auto& [lane, definition] : family.lanes) {
    auto& last = seen[lane].last_seen;
    const bool was_absent = family.history.absent.contains(lane);
    if (definition.is_closed || definition.absence.count() == 0
        || (!was_absent && (!last || !has_parent)))
      last = now;
    if (last >= now - definition.absence) continue;
    round.history.absent.insert(lane);
    if (!was_absent)
      log::warn("lane-absent", "lane ", lane, " has no consumers; its parent ", family.parent.value,
                " gets its messages until they return");
  }
}

void retire_all_periods(const state& broker, lane_round& round) {
  const auto& family = *round.family;
  const auto retries = retry_topic_of(family.parent);
  const bool has_retries =
    !has_finished_before(round.groups.at(family.parent), retries, readable_ends(broker, retries));
  for (const auto& [name, periods] : family.history.topics) {
    const auto* topic = topics_of(broker).find(name);
    if (topic == nullptr || topic->created != periods.topic_created)
      round.history.topics.erase(name);
    else
      retire_periods(round.history, *topic, family.parent, round.groups,
                     has_retries
                       && (round.seen->is_ordered || !round.seen->readers.contains(name)));
  }
}

void decide_lanes(pointer self, const round_pointer& round) {
  const auto& family = *round->family;
  const auto& parent = round->groups.at(family.parent);
  round->seen->is_ordered |= std::ranges::any_of(parent.queues, &group_queue::is_locked);
  if (parent.summary.members > 0) round->seen->reads_retries = parent.reads_retries;
  if (family.wanted_rules() != family.history.rules) return change_rules(self, round);
  for (const auto& topic : topics_of_family(self->state, *round))
    if (!family.history.rules.empty() && family.periods_of(topic).empty())
      return add_topic(self, round, topic);
  find_absent_lanes(self, *round);
  retire_all_periods(self->state, *round);
  if (round->history != family.history) return store_behind_progress(self, round);
  hand_over_lanes(self, round->family, round->groups);
  end_lane_round(self, round);
}

prepare_lane preparation_of(const state& broker, const lane_round& round, const group_name& lane) {
  const auto& family = *round.family;
  prepare_lane result;
  if (family.is_inactive(lane)) result.handed_over.insert(retry_topic_of(lane));
  for (const auto& [name, stored] : family.history.topics) {
    const auto* topic = open_topic(broker, name);
    const auto first =
      std::ranges::find_if(stored.periods, [&](const auto& one) { return one.waits_for(lane); });
    if (topic == nullptr || topic->created != stored.topic_created || first == stored.periods.end())
      continue;
    if (family.is_inactive(lane)) result.handed_over.insert(name);
    for (local_queue queue{name, {0}}; queue.id.value < topic->read_queues; ++queue.id.value) {
      result.starts.push_back({queue, first->offset_in(queue.id), {topic->created, 0}});
      if (const auto replay = round.seen->replays.find(queue);
          replay != round.seen->replays.end() && replay->second->is_finished()
          && replay->second->starts().contains(lane))
        result.replayed.push_back({queue, replay->second->end(), {topic->created, 0}});
    }
  }
  return result;
}

void describe_next(pointer self, const round_pointer& round) {
  if (!is_current(self->state, *round)) return end_lane_round(self, round);
  const auto names = round->family->groups();
  if (round->groups.size() == names.size()) return decide_lanes(self, round);
  const auto& name = names[round->groups.size()];
  const bool is_handing_over =
    std::ranges::any_of(names, [&](const auto& one) { return round->family->hands_over(one); });
  const auto fail = [=](const caf::error& why) { end_lane_round(self, round, why); };
  with_group(self, name, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    if (name != round->family->parent)
      self->send(caf::actor_cast<ordered_group_handle>(*group),
                 preparation_of(self->state, *round, name));
    make_request(self, *group, caf::infinite, describe_group{name, is_handing_over})
      .then(
        [=](group_description& found) {
          round->groups.emplace(name, std::move(found));
          describe_next(self, round);
        },
        fail);
  });
}

} // namespace

void apply_lanes(pointer self, const group_name& group, const std::function<void()>& then) {
  const auto family =
    duty_of(self->state) == broker_duty::leading ? family_of(self->state, group) : nullptr;
  if (!family) return then ? then() : void();
  const auto seen = state_of(self->state, *family);
  if (then) seen->waiting.push_back(then);
  if (!std::exchange(seen->has_round, true))
    describe_next(self, std::make_shared<lane_round>(lane_round{family, seen, family->history}));
}

void tend_lanes(pointer self) {
  if (duty_of(self->state) == broker_duty::following) return self->state.lanes->states.clear();
  for (const auto& [group, family] : families_of(self->state))
    if (group == family->parent) apply_lanes(self, group, {});
}

} // namespace cafmq::front_door

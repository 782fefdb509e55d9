#include <algorithm>

#include "actors/broker/lanes/lane_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq::lanes {

namespace {

/// A master looks at the groups of a family, and stores what follows for its history.
struct lane_round {
  family_pointer family;
  state_pointer seen;
  lane_history history; ///< as it is to be
  group_descriptions groups{};
};
using round_pointer = std::shared_ptr<lane_round>;

bool is_current(pointer self, const lane_round& round) {
  return self->broker.duty() == broker_duty::leading
         && family_of(self, round.family->parent) == round.family;
}

/// After a change of the family, its own too, another one begins at once.
void end_lane_round(pointer self, const round_pointer& round, const caf::error& why = {}) {
  auto& seen = *round->seen;
  const auto& parent = round->family->parent;
  seen.has_round = false;
  self->published->set_problem(parent, why ? "its lanes cannot be updated: " + sentence(why) : "");
  if (!why && (!is_current(self, *round) || !seen.resets.empty())) apply_lanes(self, parent, {});
  if (seen.has_round) return;
  seen.resets.clear();
  for (const auto& one : std::exchange(seen.waiting, {}))
    one();
}

void store_history(pointer self, const round_pointer& round) {
  if (!is_current(self, *round) || round->history == round->family->history)
    return end_lane_round(self, round);
  local_group_update change{{round->family->parent}};
  change.lane_history = encode_lane_history(round->history);
  self->broker.request(self->broker.handle(), change)
    .then([=](const group_updated&) { end_lane_round(self, round); },
          [=](const caf::error& why) { end_lane_round(self, round, why); });
}

/// After a crash, a parent must not resume before a period that was dropped.
void store_behind_progress(pointer self, const round_pointer& round) {
  const auto& parent = round->family->parent;
  const auto fail = [=](const caf::error& why) { end_lane_round(self, round, why); };
  self->broker.with_group(parent, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    self->broker.request(*group, get_unfinished{})
      .then([=](const unfinished_messages&) { store_history(self, round); }, fail);
  });
}

/// A parent without members still consumes the topics in which it has offsets.
std::vector<topic_config> topics_of_family(pointer self, const lane_round& round) {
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
    if (const auto* topic = self->broker.open_topic(name);
        topic != nullptr && is_split_by_lanes(name, self->broker.config()))
      result.push_back(*topic);
  return result;
}

/// A period without an offset for a removed queue would get its old messages when it returns.
std::int64_t queues_of_period(pointer self, const topic_config& topic) {
  return std::max(
    {topic.read_queues, topic.write_queues, self->broker.stored_queue_count(topic.topic)});
}

void begin_wanted_period(pointer self, lane_round& round, const topic_config& topic) {
  const bool is_ordered = round.family->is_ordered;
  const auto& stored = round.family->periods_of(topic);
  if (stored.empty()) {
    round.seen->own_topics.insert(topic.topic);
  } else {
    revise_periods(round.history, topic.topic, is_ordered,
                   usage_of(self, *round.family, round.groups, topic));
    if (selects_alike(round.history.topics.at(topic.topic).periods.back(),
                      period_for(round.history, topic.topic, is_ordered)))
      return;
  }
  const auto count = std::max<std::int64_t>(queues_of_period(self, topic),
                                            stored.empty() ? 0 : std::ssize(stored.back().offsets));
  std::vector<std::int64_t> ends;
  for (queue_id id; id.value < count; ++id.value)
    ends.push_back(self->broker.stored_end({topic.topic, id}).value);
  begin_period(round.history, topic, std::move(ends), is_ordered);
}

/// The new rules begin behind everything that was read under the former ones. Nothing is read
/// meanwhile, because the stored history is not settled. A topic that has no period under the
/// former rules is left to `add_topic`, which applies them to its messages.
void change_rules(pointer self, const round_pointer& round,
                  const std::vector<topic_config>& topics) {
  const countdown open{
    topics.size(), [=](const caf::error&) {
      if (!is_current(self, *round)) return end_lane_round(self, round);
      set_rules(round->history, round->family->wanted_rules(), self->broker.wall_time());
      for (const auto& topic : topics)
        if (round->history.earlier.empty() || !round->family->periods_of(topic).empty())
          begin_wanted_period(self, *round, topic);
      store_history(self, round);
    }};
  for (const auto& topic : topics)
    self->broker.flush_queues(topic.topic, [=] { open.finish(); });
}

/// A lane's consumer may have begun at the end of a queue whose first messages have expired.
queue_offset where_lanes_began(const lane_round& round, const local_queue& queue) {
  queue_offset result;
  for (const auto& [lane, definition] : round.family->lanes)
    if (const auto* known = queue_in(round.groups.at(lane), queue))
      result = std::max({result, known->committed, known->min.value > 0 ? known->max : result});
  return result;
}

/// The family has read nothing of it under its rules, so each applies since its time.
void add_topic(pointer self, const round_pointer& round, const topic_config& topic) {
  round->seen->own_topics.insert(topic.topic);
  const auto times = rule_times(round->history);
  const auto queues = static_cast<std::size_t>(queues_of_period(self, topic));
  const auto starts = std::make_shared<std::vector<std::vector<std::int64_t>>>(
    times.size(), std::vector<std::int64_t>(queues));
  const countdown open{times.size() * queues, [=](const caf::error& why) {
                         if (why) return end_lane_round(self, round, why);
                         begin_first_periods(round->history, topic, *starts,
                                             round->family->is_ordered);
                         store_history(self, round);
                       }};
  for (std::size_t i = 0; i < times.size(); ++i)
    for (local_queue queue{topic.topic, {0}}; auto& start : (*starts)[i]) {
      const auto take = [=, &start](const found_offset& found) {
        start = std::max(found.offset, where_lanes_began(*round, queue)).value;
        open.finish();
      };
      if (queue.id.value < topic.read_queues)
        self->broker.request(self->broker.handle(), search_offset{queue.topic, queue.id, times[i]})
          .then(take, open);
      else
        take({self->broker.stored_end(queue)});
      ++queue.id.value;
    }
}

/// The time counts only while the parent has consumers, which could take over.
void find_absent_lanes(pointer self, lane_round& round) {
  constexpr std::chrono::seconds long_poll{30};
  const auto now = self->broker.now();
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

/// A handover gives the parent what the consumers of a lane do not subscribe to. The lane then
/// reopens for what they do.
void find_unwanted_messages(lane_round& round) {
  for (const auto& [lane, rule] : round.history.rules)
    if (has_unwanted_messages(round.history, lane) && round.history.absent.insert(lane).second)
      log::warn("lane-subscription-differs", "the consumers of lane ", lane,
                " do not subscribe to all of its messages; its parent ", round.family->parent.value,
                " gets the unfinished ones, and from now on those that the lane does not want");
}

/// Nobody could take such a topic over. If the parent subscribes to it later, it finds the lane's
/// unfinished messages in their queues.
void end_needless_handovers(lane_round& round, const topic_name& topic) {
  const auto& parent = round.groups.at(round.family->parent);
  if (parent.summary.subscriptions.empty() || round.seen->readers.contains(topic)
      || std::ranges::any_of(parent.queues,
                             [&](const auto& one) { return one.queue.topic == topic; })
      || std::ranges::count(parent.summary.subscriptions, topic, &subscription::topic) > 0)
    return;
  for (auto& period : round.history.topics.at(topic).periods)
    std::erase_if(period.rules, [&](const auto& one) {
      return round.family->is_inactive(one.first) && !period.finished.contains(one.first);
    });
}

bool has_parent_retries(pointer self, const lane_round& round) {
  const auto retries = retry_topic_of(round.family->parent);
  return !has_finished_before(round.groups.at(round.family->parent), retries,
                              self->broker.readable_ends(retries));
}

void retire_all_periods(pointer self, lane_round& round) {
  const auto& family = *round.family;
  const bool has_retries = has_parent_retries(self, round);
  for (auto* topics : {&round.history.topics, &round.history.retired})
    std::erase_if(*topics, [&](const auto& one) {
      const auto* topic = self->broker.find_topic(one.first);
      return topic == nullptr || topic->created != one.second.topic_created;
    });
  for (const auto& [name, periods] : family.history.topics) {
    if (!round.history.topics.contains(name)) continue;
    end_needless_handovers(round, name);
    retire_periods(round.history, *self->broker.find_topic(name), family.parent, round.groups,
                   has_retries && (family.is_ordered || !round.seen->readers.contains(name)));
    if (round.history.topics.contains(name))
      note_handovers(round.history, *self->broker.find_topic(name), round.groups);
  }
}

void decide_lanes(pointer self, const round_pointer& round) {
  const auto& family = *round->family;
  const auto& parent = round->groups.at(family.parent);
  if (parent.summary.members > 0) round->seen->reads_retries = parent.reads_retries;
  auto topics = topics_of_family(self, *round);
  if (family.wanted_rules() != family.history.rules) return change_rules(self, round, topics);
  std::erase_if(topics, [&](const topic_config& one) { return family.is_settled(one); });
  for (const auto& topic : topics)
    if (family.periods_of(topic).empty()) return add_topic(self, round, topic);
  if (!topics.empty()) return change_rules(self, round, topics);
  round->history.subscriptions = wanted_subscriptions(self, family, round->groups);
  round->seen->has_ordered_handover = family.is_ordered && has_parent_retries(self, *round);
  if (!round->seen->has_ordered_handover) replay_lanes(round->history, round->seen->resets);
  if (round->history != family.history) return store_history(self, round);
  for (auto& [topic, periods] : round->history.topics)
    periods.is_unread &= !round->seen->first_reads.contains(topic);
  if (round->history != family.history) return store_history(self, round);
  round->seen->first_reads.clear();
  if (!std::exchange(round->seen->resets, {}).empty()) return end_lane_round(self, round);
  find_absent_lanes(self, *round);
  if (!planted(bug::keep_closed_lane)) retire_all_periods(self, *round);
  find_unwanted_messages(*round);
  if (round->history != family.history) return store_behind_progress(self, round);
  hand_over_lanes(self, round->family, round->groups);
  end_lane_round(self, round);
}

prepare_lane preparation_of(pointer self, const lane_round& round, const group_name& lane) {
  const auto& family = *round.family;
  prepare_lane result;
  if (family.is_inactive(lane)) result.handed_over.insert(retry_topic_of(lane));
  for (const auto& [name, stored] : family.history.topics) {
    const auto* topic = self->broker.open_topic(name);
    const auto first =
      std::ranges::find_if(stored.periods, [&](const auto& one) { return one.waits_for(lane); });
    if (topic == nullptr || topic->created != stored.topic_created || first == stored.periods.end())
      continue;
    self->ports.note_topic(lane, name);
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
  if (!is_current(self, *round)) return end_lane_round(self, round);
  const auto names = round->family->groups();
  if (round->groups.size() == names.size()) return decide_lanes(self, round);
  const auto& name = names[round->groups.size()];
  const bool is_handing_over =
    std::ranges::any_of(names, [&](const auto& one) { return round->family->hands_over(one); });
  const auto fail = [=](const caf::error& why) { end_lane_round(self, round, why); };
  self->broker.with_group(name, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    if (name != round->family->parent)
      self->broker.send(*group, preparation_of(self, *round, name));
    self->broker.request(*group, describe_group{name, is_handing_over})
      .then(
        [=](group_description& found) {
          round->groups.emplace(name, std::move(found));
          describe_next(self, round);
        },
        fail);
  });
}

/// Each round that ends begins the next one.
void poll_next_family(pointer self) {
  const auto& all = self->table.families();
  if (self->polled && self->broker.duty() == broker_duty::leading)
    for (auto next = all.upper_bound(*self->polled); next != all.end(); ++next) {
      const auto family = next->second;
      if (next->first != family->parent || state_of(self, *family)->has_round) continue;
      self->polled = family->parent;
      return apply_lanes(self, family->parent, [self] { poll_next_family(self); });
    }
  self->polled.reset();
}

} // namespace

void apply_lanes(pointer self, const group_name& group, const std::function<void()>& then) {
  const auto family =
    self->broker.duty() == broker_duty::leading ? family_of(self, group) : nullptr;
  if (!family) return then ? then() : void();
  const auto seen = state_of(self, *family);
  if (then) seen->waiting.push_back(then);
  if (!std::exchange(seen->has_round, true))
    describe_next(self, std::make_shared<lane_round>(lane_round{family, seen, family->history}));
}

} // namespace cafmq::lanes

namespace cafmq {

void lane_coordinator::tend() {
  auto* const self = state_.get();
  // A learner stays in `joining`.
  if (const auto duty = self->broker.duty();
      duty == broker_duty::following || duty == broker_duty::joining) {
    self->published->clear_activities();
    return self->states.clear();
  }
  constexpr int rounds_at_once = 16;
  if (!self->polled) self->polled.emplace();
  for (int i = 0; i < rounds_at_once; ++i)
    lanes::poll_next_family(self);
}

void lane_coordinator::apply(const group_name& group, const std::function<void()>& then) {
  apply_lanes(state_.get(), group, then);
}

} // namespace cafmq

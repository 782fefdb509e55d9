#include "actors/broker/consumer_group/group_views_actor.hpp"

#include <algorithm>
#include <caf/typed_response_promise.hpp>
#include <memory>
#include <set>
#include <utility>

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers {

namespace {

using onlooker = std::function<void(const group_description&)>;

/// Who comes when so many wait already is shown the offsets of the last commits.
constexpr std::size_t onlookers_max = 1'000;
/// A disk that hangs must not hide the group: it is then shown without the ages of its messages.
constexpr std::chrono::seconds ages_limit{1};

bool is_silent(pointer self, const group_member& who, std::chrono::nanoseconds silence) {
  const auto& state = self->state;
  return silence > 2 * state.heartbeat || state.round.is_frozen(who, self->clock().now());
}

void add_members(pointer self, group_description& group) {
  const auto& state = self->state;
  for (const auto& [client, member] : state.machine.membership().members()) {
    const group_member who{client, member.sender};
    const auto silence = self->clock().now() - member.last_heard;
    group.members.push_back({client, state.machine.owners().assignment_of(who).queues,
                             std::chrono::duration_cast<std::chrono::milliseconds>(silence).count(),
                             state.machine.membership().wishes().of(client)});
    if (is_silent(self, who, silence)) ++group.summary.silent_members;
  }
  group.summary.members = static_cast<std::int32_t>(group.members.size());
  for (const auto& member : group.members)
    group.summary.clients.push_back(member.client);
  std::ranges::sort(group.summary.clients);
}

/// A group without members has no offset in the queues that its topic has got meanwhile.
void add_queues_with_messages(const consumer_group_state& state, const topic_name& topic,
                              std::set<local_queue>& queues) {
  const auto count = state.parts.read_queues ? state.parts.read_queues(topic) : 0;
  for (std::int32_t id = 0; id < count; ++id)
    if (const local_queue queue{topic, {id}}; !queues.contains(queue))
      if (const auto bounds = state.parts.bounds(queue); bounds.max > bounds.min)
        queues.insert(queue);
}

/// Those that the group shares, and those of the topics in which it has an offset. None of a
/// broadcasting group: its members keep their offsets themselves.
std::set<local_queue> queues_of(const consumer_group_state& state) {
  if (state.machine.membership().model() == message_model::broadcasting) return {};
  const auto local = state.queues.local();
  std::set<local_queue> queues{local.begin(), local.end()};
  std::set<topic_name> unwatched;
  for (const auto& [queue, progress] : state.machine.offsets().all()) {
    if (is_dead_letter_topic(queue.topic)) continue; // only noted as sent again
    queues.insert(queue);
    if (!state.queues.knows(queue.topic)) unwatched.insert(queue.topic);
  }
  for (const auto& topic : unwatched)
    add_queues_with_messages(state, topic, queues);
  return queues;
}

/// Unacknowledged pops outlive their segment, so for this group the queue begins with them.
queue_bounds bounds_for_group(const consumer_group_state& state, const local_queue& queue) {
  auto bounds = state.parts.bounds(queue);
  const auto committed = state.machine.offsets().find(queue).offset;
  if (committed == no_offset || committed >= bounds.min) return bounds;
  const auto& saved = state.parts.popped;
  pop_progress popped;
  if (const auto open = state.pops.queues.find(queue);
      open != state.pops.queues.end() && open->second.whole() != nullptr) {
    popped = open->second.whole()->progress(queue, {}, 0);
    popped.unsaved_epoch = open->second.unsaved.epoch_for(popped.next, 0);
  } else if (const auto known = std::ranges::find(saved, queue, &pop_progress::queue);
             known != saved.end()) {
    popped = *known;
  }
  popped.advance(committed);
  if (popped.unsaved_epoch != 0) bounds.min = std::min(bounds.min, popped.next);
  for (const auto* some : {&popped.open, &popped.ahead.open})
    if (!some->empty()) bounds.min = std::min(bounds.min, some->front().offset);
  return bounds;
}

void add_queues(const consumer_group_state& state, group_description& group) {
  for (const auto& queue : queues_of(state)) {
    const auto bounds = bounds_for_group(state, queue);
    group.queues.push_back({queue, state.machine.owners().owner_of(queue).client,
                            state.machine.offsets().find(queue).offset, bounds.max, bounds.min});
    group.queues.back().is_locked = state.machine.owners().is_locked(queue);
    // What former members had got is ready again.
    if (state.parts.given && !group.members.empty())
      group.queues.back().given = state.parts.given(queue);
  }
}

/// Everything but the ages of the messages that wait.
group_description snapshot(pointer self) {
  const auto& state = self->state;
  group_description group;
  group.summary.group = state.parts.group;
  group.summary.model = state.machine.membership().model();
  group.summary.subscription_sets =
    static_cast<std::int32_t>(std::max<std::size_t>(state.machine.membership().wishes().size(), 1));
  for (const auto& [topic, subscription] : state.machine.membership().subscriptions())
    if (!is_retry_topic(topic)) group.summary.subscriptions.push_back(subscription);
  group.reads_retries =
    state.machine.membership().subscriptions().contains(retry_topic_of(state.parts.group));
  add_members(self, group);
  add_queues(state, group);
  return group;
}

void show(pointer self, group_description& group, const std::vector<onlooker>& onlookers) {
  const auto& state = self->state;
  for (auto& queue : group.queues)
    state.progress.describe(queue, self->clock().now(), state.parts.clock());
  sum_up_queues(group);
  group.consumed = state.progress.consumed(self->clock().now());
  group.redelivered = state.pops.redelivered.counts(self->clock().now());
  for (const auto& tell : onlookers)
    tell(group);
}

/// Asks the cold reader for ages that are not known yet, and shows the group.
void view(pointer self, std::vector<onlooker> onlookers) {
  auto& state = self->state;
  auto group = std::make_shared<group_description>(snapshot(self));
  auto unknown = state.progress.unknown_ages(group->queues);
  if (unknown.empty() || !state.parts.cold_reader) return show(self, *group, onlookers);
  make_request(self, state.parts.cold_reader, ages_limit, get_store_times{unknown})
    .then(
      [=](const store_times& answer) {
        self->state.progress.learn(unknown, answer.times);
        show(self, *group, onlookers);
      },
      [=](const caf::error&) { show(self, *group, onlookers); });
}

/// Members whose next commit may lower the lag.
std::vector<group_member> members_behind(const consumer_group_state& state) {
  std::set<group_member> behind;
  auto has_free_queue = false;
  for (const auto& queue : queues_of(state)) {
    const auto bounds = state.parts.bounds(queue);
    if (bounds.max <= std::max(state.machine.offsets().find(queue).offset, bounds.min)) continue;
    auto owner = state.machine.owners().owner_of(queue);
    if (owner.process != 0)
      behind.insert(std::move(owner));
    else
      has_free_queue = true;
  }
  // Nobody says who consumes a free queue: any member whose program names its queues may.
  for (const auto& [client, member] : state.machine.membership().members())
    if (member.sharing.strategy == popping_strategy)
      behind.erase({client, member.sender}); // it never commits
    else if (has_free_queue && !takes_part(member.sharing))
      behind.insert({client, member.sender});
  return {behind.begin(), behind.end()};
}

void ask_for_commits(pointer self) {
  auto& state = self->state;
  auto asked = state.round.begin(members_behind(state), self->clock().now());
  if (asked.empty()) return;
  for (const auto& who : asked) {
    const auto member = state.machine.membership().members().find(who.client);
    if (member != state.machine.membership().members().end()
        && member->second.sharing.strategy == choosing_strategy)
      state.round.excuse(who); // RocketMQ's protocol has no request for a commit
    else if (auto to = state.processes.find(who.process); to != state.processes.end())
      self->send(to->second, commit_wanted{state.parts.group, state.broker});
  }
  self->delayed_send(self, commit_round::answer_limit, end_commit_round{});
}

void look(pointer self, bool fresh, onlooker tell) {
  auto& state = self->state;
  commit_pops(self);
  if (fresh) ask_for_commits(self);
  if (!fresh || !state.round.is_open() || state.onlookers.size() >= onlookers_max)
    return view(self, {std::move(tell)});
  state.onlookers.push_back(std::move(tell));
}

unfinished_messages unfinished_before(const consumer_group_state& state, const local_queue& queue,
                                      queue_offset end) {
  if (end.value <= 0) return {};
  const auto bounds = bounds_for_group(state, queue);
  if (std::min(std::max(state.machine.offsets().find(queue).offset, bounds.min), bounds.max) >= end)
    return {};
  const auto open = state.pops.queues.find(queue);
  const auto* whole = open == state.pops.queues.end() ? nullptr : open->second.whole();
  auto groups = whole == nullptr ? std::nullopt : whole->unfinished_before(end);
  return groups ? unfinished_messages{false, std::move(*groups)} : unfinished_messages{true};
}

} // namespace

unfinished_messages unfinished_in(pointer self, const get_unfinished& request) {
  commit_pops(self);
  unfinished_messages result;
  for (local_queue queue{request.topic, {0}}; const auto end : request.ends) {
    result.add(unfinished_before(self->state, queue, {end}));
    ++queue.id.value;
  }
  if (result.may_be_any) {
    ask_for_commits(self); // for the next request
  } else {
    tell_offsets(self);
    save_pops(self);
  }
  return result;
}

caf::result<group_description> describe(pointer self, bool fresh) {
  auto promise = self->make_response_promise<group_description>();
  look(self, fresh, [promise](const group_description& group) mutable { promise.deliver(group); });
  return promise;
}

caf::result<group_summary> summarize(pointer self, bool fresh) {
  auto promise = self->make_response_promise<group_summary>();
  look(self, fresh,
       [promise](const group_description& group) mutable { promise.deliver(group.summary); });
  return promise;
}

void settle_commit(pointer self, const group_member& who) {
  auto& round = self->state.round;
  const auto was_open = round.is_open();
  round.settle(who);
  if (was_open && !round.is_open()) end_round(self);
}

void end_round(pointer self) {
  auto& state = self->state;
  state.round.close();
  if (!state.onlookers.empty()) view(self, std::exchange(state.onlookers, {}));
}

committed_offsets offsets_in(pointer self, const std::vector<local_queue>& queues) {
  commit_pops(self);
  committed_offsets result;
  for (const auto& queue : queues)
    result.positions.push_back(self->state.machine.offsets().position_of(queue));
  return result;
}

} // namespace cafmq::consumers

#include "actors/broker/consumer_group/group_publication_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/broker/consumer_group/unfinished_pops.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers {

namespace {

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
                             state.machine.membership().wishes().of(client),
                             state.machine.membership().wishes().is_covered(client)});
    if (is_silent(self, who, silence)) ++group.summary.silent_members;
  }
  group.summary.members = static_cast<std::int32_t>(group.members.size());
  for (const auto& member : group.members)
    group.summary.clients.push_back(member.client);
  std::ranges::sort(group.summary.clients);
}

group_description description_without_queues(pointer self) {
  const auto& state = self->state;
  const auto& membership = state.machine.membership();
  group_description group;
  group.summary.group = state.parts.group;
  group.summary.model = membership.model();
  group.summary.subscription_sets = static_cast<std::int32_t>(membership.wishes().size());
  for (const auto& [topic, subscription] : membership.subscriptions())
    if (!is_retry_topic(topic)) group.summary.subscriptions.push_back(subscription);
  group.reads_retries = membership.subscriptions().contains(retry_topic_of(state.parts.group));
  group.consumed = state.progress.consumed(self->clock().now());
  group.redelivered = state.pops.redelivered.counts(self->clock().now());
  add_members(self, group);
  return group;
}

/// Whether the queue is open for pops, or only has their saved progress.
std::vector<pop_progress> pop_progress_in(const popped_state& pops,
                                          const consumer_group_parts& parts,
                                          const local_queue& queue, popped_queue::time_point now) {
  std::vector<pop_progress> saved;
  const auto open = pops.queues.find(queue);
  if (open == pops.queues.end()) {
    for (const auto& one : parts.popped)
      if (one.queue.id == queue.id && stored_queue_of(one.queue) == queue) saved.push_back(one);
  } else if (const auto* whole = open->second.whole()) {
    auto& progress = saved.emplace_back(whole->progress(queue, now, parts.clock()));
    progress.unsaved_epoch = open->second.unsaved.epoch_for(progress.next, 0);
  } else {
    std::get<lite_queue>(open->second.kind).save(saved, now, parts.clock());
  }
  return saved;
}

const std::set<queue_offset>& finished_early_in(popped_state& pops, const local_queue& queue) {
  static const std::set<queue_offset> none;
  if (const auto open = pops.queues.find(queue); open != pops.queues.end()) {
    auto* whole = std::get_if<popped_queue>(&open->second.kind);
    return whole == nullptr ? none : whole->finished_early();
  }
  const auto closed = pops.finished_early.find(queue);
  return closed == pops.finished_early.end() ? none : closed->second;
}

std::optional<unfinished_pops> pops_left_in(pointer self, const local_queue& queue) {
  auto& state = self->state;
  const auto open = state.pops.queues.find(queue);
  const auto committed = open == state.pops.queues.end()
                           ? state.machine.offsets().find(queue).offset
                           : open->second.content().committed();
  return unfinished_pops_in(pop_progress_in(state.pops, state.parts, queue, self->clock().now()),
                            committed, finished_early_in(state.pops, queue), state.parts.clock());
}

std::optional<open_message> open_message_in(const std::vector<pop_progress>& saved,
                                            queue_offset offset) {
  for (const auto& progress : saved)
    for (const auto* some : {&progress.open, &progress.ahead.open})
      if (const auto found = std::ranges::find(*some, offset, &open_message::offset);
          found != some->end())
        return *found;
  return std::nullopt;
}

published_queue publish_queue(pointer self, const local_queue& queue) {
  const auto& state = self->state;
  const auto& owners = state.machine.owners();
  published_queue result{owners.owner_of(queue).client, owners.is_locked(queue),
                         state.machine.offsets().find(queue).offset};
  result.last_progress = state.progress.last_moved(queue);
  const bool has_pull_owner =
    !result.owner.value.empty() && result.owner != popping_members().client;
  // What former members had got is ready again. Pops read ahead of their deliveries.
  if (state.parts.given && !state.machine.membership().members().empty()
      && (has_pull_owner || !state.pops.filters.contains(queue.topic)))
    result.given = state.parts.given(queue);
  result.pops = pops_left_in(self, queue);
  if (result.pops) result.first_retained = result.pops->first_retained;
  if (has_pull_owner) result.pops.reset(); // it repeats all messages behind the offset
  return result;
}

/// Those that the group shares, and those in which it has an offset.
void publish_queues(pointer self, published_group& to) {
  const auto& state = self->state;
  for (const auto& queue : state.queues.local())
    to.queues.try_emplace(queue);
  for (const auto& [queue, progress] : state.machine.offsets().all()) {
    if (is_dead_letter_topic(queue.topic)) continue; // only noted as sent again
    to.queues.try_emplace(queue);
    if (!state.queues.knows(queue.topic)) to.unwatched_topics.insert(queue.topic);
  }
  for (auto& [queue, published] : to.queues) {
    published = publish_queue(self, queue);
    if (published.pops && state.pops.filters.contains(queue.topic))
      to.pop_filters.try_emplace(queue.topic, state.pops.filters.at(queue.topic));
  }
}

/// None while a member may read what the group's subscriptions do not name.
std::set<topic_name> dropped_topics_of(const consumer_group_state& state,
                                       const published_group& group) {
  const auto& summary = group.description.summary;
  if (summary.subscriptions.empty() || summary.subscription_sets > 1
      || std::ranges::any_of(group.description.members,
                             [](const auto& one) { return one.subscriptions.empty(); }))
    return {};
  auto dropped = group.unwatched_topics;
  std::erase_if(dropped, [&](const topic_name& topic) {
    return is_retry_topic(topic) || state.machine.subscriptions().contains(topic);
  });
  for (const auto& [queue, one] : group.queues)
    if (one.pops ? one.pops->hidden.messages > 0 || state.pops.waiting.contains(queue.topic)
                 : !one.owner.value.empty())
      dropped.erase(queue.topic);
  return dropped;
}

/// Whether only an event can change what it has published, and not the time.
bool is_at_rest(const consumer_group_state& state, const published_group& group) {
  const auto is_busy = [](const auto& one) {
    const auto& queue = one.second;
    return !queue.owner.value.empty() || (queue.pops && queue.pops->hidden.messages > 0);
  };
  return group.description.members.empty() && state.pops.queues.empty()
         && std::ranges::none_of(group.queues, is_busy)
         && std::ranges::none_of(group.description.consumed,
                                 [](const auto& one) { return one.second.minute > 0; });
}

} // namespace

std::shared_ptr<const published_group> publication_of(pointer self) {
  auto& state = self->state;
  published_group group{description_without_queues(self)};
  group.started = state.progress.start();
  group.log_epoch = log_epoch_of(state);
  // The members of a broadcasting group keep their offsets themselves.
  if (group.description.summary.model != message_model::broadcasting) publish_queues(self, group);
  group.dropped_topics = dropped_topics_of(state, group);
  if (is_at_rest(state, group)) group.validity = state.progress.validity();
  return std::make_shared<const published_group>(std::move(group));
}

progress_reporter::requests::behavior_type progress_reporter::behavior() const {
  return checked_behavior<requests>(
    [*this](const get_message_progress& request) { return progress_of(request); });
}

message_progress progress_reporter::progress_of(const get_message_progress& request) const {
  commit_pops(group_);
  auto& state = group_->state;
  const auto& queue = request.message.queue;
  const auto offset = request.message.offset;
  const auto published = publish_queue(group_, queue);
  message_progress result{.has_offset = published.committed != no_offset || published.pops};
  const auto with = [&](delivery_stage stage) {
    result.stage = stage;
    return result;
  };
  if (offset < published.committed) return with(delivery_stage::finished);
  if (!published.pops) {
    const bool is_pulled = offset < published.given;
    const auto finished = state.pops.finished.find(queue); // before its members began to pull
    if (finished != state.pops.finished.end()
        && !finished->second->is_unfinished(offset, request.properties))
      return with(delivery_stage::finished);
    return with(is_pulled ? delivery_stage::held : delivery_stage::unread);
  }
  if (const auto one = open_message_in(
        pop_progress_in(state.pops, state.parts, queue, group_->clock().now()), offset)) {
    if (one->deliveries == 0) return result;
    const auto open = state.pops.queues.find(queue);
    const bool is_hidden = one->visible_at > state.parts.clock();
    result.deliveries = one->deliveries;
    result.visible_at = is_hidden ? one->visible_at : 0;
    const bool was_returned =
      open != state.pops.queues.end() && open->second.content().table().was_returned(offset);
    return with(is_hidden && !was_returned ? delivery_stage::held : delivery_stage::returned);
  }
  const auto& pops = *published.pops;
  const bool is_finished = offset < pops.next
                             ? !pops.was_passed || !(*pops.was_passed)(offset, request.properties)
                             : finished_early_in(state.pops, queue).contains(offset);
  return with(is_finished ? delivery_stage::finished : delivery_stage::unread);
}

queue_offset first_retained_in(pointer self, const local_queue& queue) {
  return pops_left_in(self, queue).value_or(unfinished_pops{}).first_retained;
}

std::vector<finished_range> finished_pops_in(popped_state& pops, const consumer_group_parts& parts,
                                             const queue_position& stored,
                                             popped_queue::time_point now) {
  const auto open = pops.queues.find(stored.queue);
  const auto committed =
    open == pops.queues.end() ? stored.offset : open->second.content().committed();
  const auto saved = pop_progress_in(pops, parts, stored.queue, now);
  const auto& early = finished_early_in(pops, stored.queue);
  const auto left = unfinished_pops_in(saved, committed, early, parts.clock());
  return left ? finished_ranges_in(*left, saved, stored.offset, early)
              : std::vector<finished_range>{};
}

} // namespace cafmq::consumers

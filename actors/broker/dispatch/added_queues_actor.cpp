#include "actors/broker/dispatch/added_queues_actor.hpp"

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

void store_starts(pointer self, const group_name& group,
                  const std::vector<queue_position>& starts) {
  const auto& entries = self->state.groups->entries;
  const auto entry = entries.find(group);
  if (starts.empty() || (entry != entries.end() && entry->second.is_closed)) return;
  self->send(self->state.parts.metadata_store, save_offsets{group, starts});
  if (entry == entries.end() || !(entry->second.consumers || entry->second.is_loading)) return;
  self->state.groups->used.add_queues(group, starts);
  with_group(self, group, [=](const caf::expected<consumer_group_handle>& actor) {
    if (actor) self->send(*actor, merge_progress{{{group, starts}}});
  });
}

/// A group saves its commits after a delay, so the store may not know yet that it reads a topic.
void save_commits_in(pointer self, const std::set<topic_name>& topics,
                     const std::function<void()>& then) {
  const auto& groups = *self->state.groups;
  std::vector<ordered_group_handle> running;
  for (const auto& topic : topics)
    for (const auto& group : groups.used.groups_of(topic))
      if (const auto entry = groups.entries.find(group);
          entry != groups.entries.end() && entry->second.consumers)
        running.push_back(caf::actor_cast<ordered_group_handle>(entry->second.consumers));
  const countdown open{running.size(),
                       [=](const caf::error&) { then(); }}; // a group may have ended
  for (const auto& group : running) // it saves before it reports that nothing is unfinished
    make_request(self, group, caf::infinite, get_unfinished{})
      .then([=](const unfinished_messages&) { open.finish(); },
            [=](const caf::error&) { open.finish(); });
}

} // namespace

void start_groups_in_added_queues(pointer self, const topic_changes& changes,
                                  const std::function<void(const caf::error&)>& save) {
  const auto& broker = self->state;
  std::vector<queue_position> added;
  for (const auto& topic : changes.changed)
    if (const auto* before = open_topic(broker, topic.topic);
        before != nullptr && is_of_applications(topic.topic, broker.config))
      std::ranges::move(added_queues(before, topic), std::back_inserter(added));
  if (added.empty()) return save({});
  get_topic_progress query;
  for (const auto& one : added)
    query.topics.insert(one.queue.topic);
  using progress_source = typed_handle<all_progress(get_topic_progress)>;
  save_commits_in(self, query.topics, [=, topics = broker.topics] {
    make_request(self, caf::actor_cast<progress_source>(self->state.parts.metadata_store),
                 caf::infinite, query)
      .then(
        [=](const all_progress& all) {
          if (self->state.topics != topics) return;
          if (const auto refused = check_duty(self->state, service::groups)) return save(refused);
          for (const auto& one : all.groups)
            store_starts(self, one.group, missing_starts(one, added));
          save({});
        },
        [=](const caf::error& why) { save(why); });
  });
}

} // namespace cafmq::front_door

#include "actors/broker/dispatch/added_queues_actor.hpp"

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/definition_rules.hpp"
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
  make_request(self, caf::actor_cast<progress_source>(broker.parts.metadata_store), caf::infinite,
               std::move(query))
    .then(
      [=, topics = broker.topics](const all_progress& all) {
        if (self->state.topics != topics) return;
        if (const auto refused = check_duty(self->state, service::groups)) return save(refused);
        for (const auto& one : all.groups)
          store_starts(self, one.group, missing_starts(one, added));
        save({});
      },
      [=](const caf::error& why) { save(why); });
}

} // namespace cafmq::front_door

#include "actors/broker/dispatch/broker_broadcasts_actor.hpp"

#include <algorithm>

#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/topic_stats.hpp"

namespace cafmq::front_door {

namespace {

using member_store_handle =
  typed_handle<void(save_broadcast_member), broadcast_members(load_broadcast_members)>;

member_store_handle member_store_of(const state& broker) {
  return caf::actor_cast<member_store_handle>(broker.parts.metadata_store);
}

group_desk::broadcaster* find_broadcaster(const state& broker, const group_name& group,
                                          const client_id& client) {
  const auto entry = broker.groups->entries.find(group);
  if (entry == broker.groups->entries.end()) return nullptr;
  const auto found = entry->second.broadcasters.find(client);
  return found == entry->second.broadcasters.end() ? nullptr : &found->second;
}

/// `running`: the group's members after the join, which it may have refused.
void save_broadcaster(pointer self, const group_name& group, const client_id& client,
                      const std::vector<client_id>& running) {
  auto* member = find_broadcaster(self->state, group, client);
  if (member == nullptr) return;
  member->is_joining = false;
  if (std::ranges::binary_search(running, client))
    self->send(member_store_of(self->state),
               save_broadcast_member{group, client, member->topics, running});
  std::erase_if(self->state.groups->entries.at(group).broadcasters, [&](const auto& one) {
    return !one.second.is_joining && !std::ranges::binary_search(running, one.first);
  });
}

/// With queues that were just removed, because the tool looks at them once more.
std::int32_t broadcast_queue_count(const state& broker, const group_name& group,
                                   const topic_config& topic, const std::set<client_id>& readers) {
  auto count = std::max(topic.read_queues, topic.write_queues);
  for (const auto& client : readers)
    if (const auto* member = find_broadcaster(broker, group, client))
      for (const auto* known : {&member->position.pulled, &member->position.consumed})
        for (const auto& [queue, offset] : *known)
          if (queue.topic == topic.topic) count = std::max(count, queue.id.value + 1);
  return count;
}

group_queue slowest_broadcaster(const state& broker, const group_summary& group,
                                const std::set<client_id>& readers, const local_queue& queue,
                                const queue_bounds& bounds) {
  group_queue result{queue, {}, bounds.max, bounds.max, bounds.min};
  for (const auto& client : readers) {
    const auto* member = find_broadcaster(broker, group.group, client);
    const bool is_running = std::ranges::binary_search(group.clients, client);
    const auto from =
      member == nullptr ? bounds.min : member->position.needed_from(queue, bounds, is_running);
    result.committed = std::min(result.committed, from);
    if (is_running && from < bounds.max) result.owner = client;
  }
  return result;
}

void respond_with_broadcasts(pointer self, const std::shared_ptr<group_description>& group,
                             const broadcast_members& members,
                             caf::typed_response_promise<group_description> promise) {
  const auto& broker = self->state;
  const auto& name = group->summary.group;
  std::map<topic_name, std::set<client_id>> readers;
  for (const auto& [client, topics] : members.topics) {
    for (const auto& topic : topics)
      if (open_topic(broker, topic) != nullptr) readers[topic].insert(client);
    auto* member = find_broadcaster(broker, name, client);
    if (member == nullptr) continue;
    member->was_asked = true;
    if (const auto to = caf::actor_cast<group_member_handle>(member->process))
      self->send(to, commit_wanted{name, {broker.config.broker_name}});
  }
  if (readers.empty()) return static_cast<void>(promise.deliver(*group));
  group->summary.model = message_model::broadcasting;
  const countdown open{readers.size(), [=](const caf::error& why) mutable {
                         why ? promise.deliver(why) : promise.deliver(*group);
                       }};
  for (const auto& one : readers) {
    const auto count =
      broadcast_queue_count(broker, name, *open_topic(broker, one.first), one.second);
    make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                 get_topic_stats{one.first, count})
      .then(
        [=](const topic_stats& stats) {
          for (const auto& [id, bounds] : stats.queues)
            group->queues.push_back(slowest_broadcaster(self->state, group->summary, one.second,
                                                        {one.first, id}, bounds));
          open.finish();
        },
        [=](const caf::error& why) { open(why); });
  }
}

} // namespace

void note_broadcast_join(pointer self, const join_consumer_group& joined,
                         const caf::actor_addr& sender) {
  const auto entry = self->state.groups->entries.find(joined.group);
  if (entry == self->state.groups->entries.end()) return;
  if (joined.model != message_model::broadcasting)
    return static_cast<void>(entry->second.broadcasters.erase(joined.client));
  std::set<topic_name> topics;
  for (const auto& one : joined.subscriptions)
    if (!is_retry_topic(one.topic)) topics.insert(one.topic);
  auto& member = entry->second.broadcasters[joined.client];
  if (sender && member.process == sender && member.topics == topics) return;
  if (std::exchange(member.process, sender) != sender) member.position = {};
  member.topics = std::move(topics);
  member.is_joining = true;
  const auto save = [self, group = joined.group, client = joined.client](const group_summary& now) {
    save_broadcaster(self, group, client, now.clients);
  };
  with_group(self, joined.group, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return save({});
    make_request(self, *group, caf::infinite, get_group_summary{false})
      .then(save, [=](const caf::error&) { save({}); });
  });
}

void note_broadcast_pull(const state& broker, const pull_messages& pull) {
  auto* member = find_broadcaster(broker, pull.group, pull.client);
  if (member == nullptr || !member->topics.contains(pull.topic)) return;
  // An offset beyond the end is from an earlier topic or log.
  const local_queue queue{pull.topic, pull.queue};
  member->position.pulled[queue] =
    pull.from <= broker.context->stored_end(queue) ? pull.from : queue_offset{};
}

bool take_broadcast_report(pointer self, const commit_offsets& report) {
  const auto& broker = self->state;
  auto* member = find_broadcaster(broker, report.group, report.client);
  if (member == nullptr || !member->was_asked) return false;
  auto& position = member->position;
  for (const auto& one : report.positions)
    if (member->topics.contains(one.queue.topic) && is_in_open_topic(broker, one)
        && one.queue.id.value >= 0
        && one.queue.id.value < open_topic(broker, one.queue.topic)->read_queues)
      position.consumed[one.queue] =
        one.offset <= broker.context->stored_end(one.queue) ? one.offset : queue_offset{};
  // Only later pulls count, because a frozen client reports nothing either.
  if (!position.consumed.empty())
    position.has_only_pulls = false;
  else if (!position.pulled.empty() && !std::exchange(position.has_only_pulls, true))
    position.pulled.clear();
  return true;
}

void forget_broadcast_positions(const state& broker, const group_name& group,
                                const topic_name& topic) {
  for (auto& [client, member] : broker.groups->entries.at(group).broadcasters)
    for (auto* known : {&member.position.pulled, &member.position.consumed})
      std::erase_if(*known, [&](const auto& one) { return one.first.topic == topic; });
}

caf::result<broadcast_member_list> list_broadcasters(pointer self,
                                                     const list_broadcast_members& request) {
  return self->delegate(caf::actor_cast<whole_broker_handle>(self->state.parts.metadata_store),
                        request);
}

caf::result<group_description> describe_with_broadcasts(pointer self,
                                                        const lag_monitor_handle& monitor,
                                                        const describe_group& request) {
  auto promise = self->make_response_promise<group_description>();
  const auto fail = [promise](const caf::error& why) { decltype(promise){promise}.deliver(why); };
  const auto complete = [=](group_description& found) {
    const auto group = std::make_shared<group_description>(std::move(found));
    if (!group->queues.empty()
        || (group->summary.members > 0 && group->summary.model != message_model::broadcasting))
      return respond_with_broadcasts(self, group, {}, promise);
    make_request(self, member_store_of(self->state), caf::infinite,
                 load_broadcast_members{request.group})
      .then(
        [=](const broadcast_members& all) { respond_with_broadcasts(self, group, all, promise); },
        fail);
  };
  make_request(self, monitor, caf::infinite, request).then(complete, fail);
  return promise;
}

} // namespace cafmq::front_door

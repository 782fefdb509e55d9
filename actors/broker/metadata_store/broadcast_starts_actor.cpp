#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"
#include "actors/rules/added_queues.hpp"
#include "messages/choosing_members.hpp"

// A remoting client that broadcasts applies consumeFromWhere to every queue that is new to it. So
// the log says which queues are younger than a member, and that is sent to their start.

namespace cafmq::metadata_store {

namespace {

constexpr std::size_t broadcast_starts_max = 10'000;

checked_reader unread_row(const group_name& group, const client_id& client,
                          const local_queue& queue) {
  return {group, queue, client, true, added_queue_unread};
}

/// Another broker's present members say nothing of who read an older topic before it came here.
bool is_new_topic(const metadata_store_parts& parts, const topic_name& topic) {
  constexpr wall_time_ms age_max = 600'000;
  const auto found = parts.tables.topics().find(topic);
  return found != parts.tables.topics().end() && parts.clock() - found->second.created < age_max;
}

} // namespace

void note_added_queues(pointer self, const topic_changes& changes) {
  const auto& tables = self->state.parts.tables;
  std::map<topic_name, std::vector<queue_position>> added;
  for (const auto& topic : changes.changed)
    if (const auto before = tables.topics().find(topic.topic); before != tables.topics().end())
      if (auto queues = added_queues(&before->second, topic); !queues.empty())
        added.emplace(topic.topic, std::move(queues));
  if (added.empty() || self->state.role != metadata_role::leading) return;
  cut_changes rows;
  for (const auto& member : tables.cuts().snapshot().readers)
    if (member.queue.id == membership_queue && added.contains(member.queue.topic))
      for (const auto& one : added.at(member.queue.topic))
        if (auto row = unread_row(member.group, member.client, one.queue);
            tables.cuts().find(row) == nullptr)
          rows.readers.push_back(std::move(row));
  change(self, std::move(rows));
}

void note_added_queues(pointer self, const add_broadcast_queues& request) {
  auto& state = self->state;
  if (state.role != metadata_role::leading) return;
  const auto& table = state.parts.tables.cuts();
  cut_changes rows;
  for (const auto& one : request.added)
    if (auto row = unread_row(request.group, request.client, one.queue);
        is_new_topic(state.parts, one.queue.topic) && table.find(row) == nullptr)
      rows.readers.push_back(std::move(row));
  change(self, std::move(rows));
  // These members have found the queue before this broker knew of them.
  std::erase_if(state.broadcast_starts, [&](const check_broadcast_start& early) {
    const auto* known = table.find(unread_row(early.group, early.client, early.start.queue));
    if (known == nullptr || known->cut_epoch != added_queue_unread) return false;
    if (const auto session = caf::actor_cast<typed_handle<void(group_moved)>>(early.session))
      self->send(session, group_moved{early.group, {{early.start.queue, {0}}}});
    return true;
  });
}

broadcast_start_checked check_start(pointer self, const check_broadcast_start& request) {
  auto& state = self->state;
  auto row = unread_row(request.group, request.client, request.start.queue);
  const auto* known = state.parts.tables.cuts().find(row);
  const bool is_unread = known != nullptr && known->cut_epoch == added_queue_unread;
  if (request.start.offset.value <= 0) {
    row.cut_epoch = 0;
    if (is_unread) save_reader(self, row);
    return {};
  }
  if (!is_unread && is_new_topic(state.parts, row.queue.topic)) {
    if (state.broadcast_starts.size() >= broadcast_starts_max) state.broadcast_starts.pop_front();
    state.broadcast_starts.push_back(request);
  }
  return {is_unread};
}

} // namespace cafmq::metadata_store

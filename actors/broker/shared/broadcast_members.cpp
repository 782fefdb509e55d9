#include "actors/broker/shared/broadcast_members.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "actors/broker/shared/cut_table.hpp"

namespace cafmq {

std::string_view host_of_generated_id(std::string_view id) {
  const auto at = id.find('@');
  constexpr auto none = std::string_view::npos;
  const bool is_generated =
    at != none && id.find('#', at) != none && id.find_first_not_of("0123456789#", at + 1) == none;
  return is_generated ? id.substr(0, at) : std::string_view{};
}

checked_reader slowest_member_row(const group_name& group, const local_queue& queue,
                                  queue_offset offset) {
  return {group, queue, {slowest_member}, true, offset.value};
}

broadcast_members broadcast_members_in(const cut_changes& of_group) {
  broadcast_members result;
  for (const auto& one : of_group.readers)
    if (one.queue.id == membership_queue)
      result.topics[one.client].insert(one.queue.topic);
    else if (one.is_broadcasting && one.client.value == slowest_member)
      result.slowest[one.queue] = {one.cut_epoch};
  return result;
}

broadcast_progress broadcast_progress_in(const cut_table& table) {
  std::map<group_name, std::set<topic_name>> topics;
  for (const auto& row : table.members())
    topics[row.group].insert(row.queue.topic);
  broadcast_progress result;
  for (const auto& [group, subscribed] : topics) {
    for (const auto& topic : subscribed)
      result[topic].push_back({group, {}});
    for (const auto& [queue, offset] : broadcast_members_in(table.snapshot(&group)).slowest)
      if (subscribed.contains(queue.topic))
        result[queue.topic].back().offsets.push_back({queue, offset});
  }
  return result;
}

cut_changes changes_after_join(const broadcast_members& known,
                               const save_broadcast_member& joined) {
  auto former = known.topics.find(joined.client);
  if (former != known.topics.end() && former->second == joined.topics) return {};
  if (const auto host = host_of_generated_id(joined.client.value);
      former == known.topics.end() && !host.empty())
    former = std::ranges::find_if(known.topics, [&](const auto& one) {
      return host_of_generated_id(one.first.value) == host
             && !std::ranges::binary_search(joined.running, one.first);
    });
  cut_changes rows;
  if (former != known.topics.end())
    for (const auto& topic : former->second)
      rows.readers.push_back(
        {joined.group, {topic, membership_queue}, former->first, true, membership_ended});
  for (const auto& topic : joined.topics)
    rows.readers.push_back({joined.group, {topic, membership_queue}, joined.client, true});
  for (const auto& [queue, offset] : known.slowest)
    if (offset.value > 0 && joined.topics.contains(queue.topic)
        && (former == known.topics.end() || !former->second.contains(queue.topic)))
      rows.readers.push_back(slowest_member_row(joined.group, queue, {}));
  return rows;
}

void broadcast_position::end_round() {
  if (!std::exchange(has_pulled, false) || !has_only_pulls) return;
  pulled_earlier = std::exchange(pulled_last_round, pulled);
}

std::vector<checked_reader>
slowest_member_rows(const group_name& group, const broadcast_members& known,
                    const std::map<client_id, const broadcast_position*>& positions) {
  std::set<local_queue> queues;
  for (const auto& [client, position] : positions)
    for (const auto& [queue, offset] : position->finished())
      queues.insert(queue);
  std::vector<checked_reader> rows;
  for (const auto& queue : queues) {
    const auto logged = known.slowest.contains(queue) ? known.slowest.at(queue) : queue_offset{};
    std::optional<queue_offset> slowest;
    for (const auto& [client, topics] : known.topics) {
      if (!topics.contains(queue.topic)) continue;
      const bool is_known =
        positions.contains(client) && positions.at(client)->finished().contains(queue);
      const auto offset = is_known ? positions.at(client)->finished().at(queue) : logged;
      slowest = std::min(slowest.value_or(offset), offset);
    }
    if (slowest && *slowest != logged) rows.push_back(slowest_member_row(group, queue, *slowest));
  }
  return rows;
}

queue_offset broadcast_position::needed_from(const local_queue& queue, const queue_bounds& bounds,
                                             bool is_running) const {
  const auto& known = has_only_pulls && is_running ? pulled : consumed;
  const auto found = known.find(queue);
  return found == known.end() ? bounds.min : std::max(found->second, bounds.min);
}

} // namespace cafmq

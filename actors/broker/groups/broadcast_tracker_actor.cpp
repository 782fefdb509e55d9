#include "actors/broker/groups/broadcast_tracker_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/shared/cut_table.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/topic_stats.hpp"

namespace cafmq {

broadcast_tracker::broadcaster* broadcast_tracker::find(const group_name& group,
                                                        const client_id& client) {
  const auto known = members_.find(group);
  if (known == members_.end()) return nullptr;
  const auto found = known->second.find(client);
  return found == known->second.end() ? nullptr : &found->second;
}

void broadcast_tracker::note_join(const join_consumer_group& joined,
                                  const caf::actor_addr& sender) {
  if (joined.model != message_model::broadcasting) {
    if (const auto known = members_.find(joined.group); known != members_.end())
      known->second.erase(joined.client);
    return;
  }
  std::set<topic_name> topics;
  for (const auto& one : joined.subscriptions)
    if (!is_retry_topic(one.topic)) topics.insert(one.topic);
  auto& member = members_[joined.group][joined.client];
  member.may_keep_order = joined.orderly || joined.is_push_client;
  if (sender && member.process == sender && member.topics == topics) return;
  if (std::exchange(member.process, sender) != sender) member.position = {};
  member.topics = std::move(topics);
  member.is_joining = true;
  const auto finish = [this, group = joined.group, client = joined.client](
                        const host_members& host) { save(group, client, host); };
  const auto fail = [this, group = joined.group, client = joined.client](const caf::error&) {
    if (const auto known = members_.find(group); known != members_.end())
      known->second.erase(client);
  };
  broker_.with_group(joined.group, [=, this, name = joined.group, client = joined.client](
                                     const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    broker_.request(*group, get_host_members{client}).then(finish, fail);
    drop_offline_when_due(name, *group);
  });
}

/// `host`: as it is after the join, which the group may have refused.
void broadcast_tracker::save(const group_name& group, const client_id& client,
                             const host_members& host) {
  auto* member = find(group, client);
  if (member == nullptr) return;
  member->is_joining = false;
  // Unless the group is full, a member that is missing has joined, and exited already.
  if (std::ranges::binary_search(host.running, client)
      || std::cmp_less(host.in_group, broker_.config().group_members_max))
    broker_.send(broker_.metadata_store(),
                 save_broadcast_member{group, client, member->topics, host.running});
  // The log replaces one of these with the new member.
  auto& members = members_.at(group);
  for (const auto at : same_host_entries(client, members))
    if (!at->second.is_joining && !std::ranges::binary_search(host.running, at->first))
      members.erase(at);
}

/// This bounds the table. It reads all members, so it waits for half as many joins as there are.
void broadcast_tracker::drop_offline_when_due(const group_name& group,
                                              const consumer_group_handle& actor) {
  constexpr std::size_t joins_min = 16;
  const auto known = members_.find(group);
  if (known == members_.end() || ++joins_[group] < std::max(joins_min, known->second.size() / 2))
    return;
  joins_.erase(group);
  const auto drop = [this, group](const group_summary& now) {
    if (const auto found = members_.find(group); found != members_.end())
      std::erase_if(found->second, [&](const auto& one) {
        return !one.second.is_joining && !std::ranges::binary_search(now.clients, one.first);
      });
  };
  broker_.request(actor, get_group_summary{false}).then(drop, [](const caf::error&) {});
}

void broadcast_tracker::forget(const group_name& group) {
  members_.erase(group);
  joins_.erase(group);
}

void broadcast_tracker::clear() {
  members_.clear();
  joins_.clear();
}

void broadcast_tracker::note_pull(local_pull& pull) {
  auto* member = find(pull.group, pull.client);
  if (member == nullptr || !member->topics.contains(pull.topic)) return;
  pull.broadcasting |= member->may_keep_order;
  // An offset beyond the end is from an earlier topic or log.
  const local_queue queue{pull.topic, pull.queue};
  const auto from = pull.from <= broker_.stored_end(queue) ? pull.from : queue_offset{};
  auto& position = member->position;
  position.pulled[queue] = from;
  auto& first = position.first_pulled.try_emplace(queue, from).first->second;
  first = std::min(first, from);
  position.has_pulled = true;
  if (const auto consumed = position.consumed.find(queue); consumed != position.consumed.end())
    consumed->second = std::min(consumed->second, from); // it may have gone back
}

bool broadcast_tracker::may_keep_order(const group_name& group, const client_id& client) {
  const auto* member = find(group, client);
  return member == nullptr || member->may_keep_order;
}

queue_offset broadcast_tracker::first_unfinished(const group_name& group, const client_id& client,
                                                 const local_queue& queue) {
  constexpr std::chrono::milliseconds ask_interval{200};
  auto* member = find(group, client);
  if (member == nullptr) return {};
  if (!member->asked || broker_.now() - *member->asked >= ask_interval) ask(group, *member);
  return member->position.needed_from(queue, {}, true);
}

void broadcast_tracker::ask(const group_name& group, broadcaster& member) {
  member.asked = broker_.now();
  if (const auto to = caf::actor_cast<group_member_handle>(member.process))
    broker_.send(to, commit_wanted{group, {broker_.config().broker_name}});
}

void broadcast_tracker::ask_members(const group_name& group) {
  if (const auto known = members_.find(group); known != members_.end())
    for (auto& [client, member] : known->second)
      ask(group, member);
}

/// A member that began behind the message may have consumed it in an earlier run, or skipped it.
broadcast_counts broadcast_tracker::counts_of(const group_name& group,
                                              const broadcast_members& known,
                                              const std::vector<client_id>& running,
                                              const queue_position& message) {
  const auto is_past = [&](const std::map<local_queue, queue_offset>& offsets) {
    const auto found = offsets.find(message.queue);
    return found != offsets.end() && found->second > message.offset;
  };
  broadcast_counts counts;
  for (const auto& [client, topics] : known.topics) {
    if (!topics.contains(message.queue.topic)) continue;
    ++counts.members;
    const auto* member = find(group, client);
    if (member == nullptr) continue;
    const auto& at = member->position;
    if (!at.first_pulled.contains(message.queue) || is_past(at.first_pulled)) continue;
    const bool reports = std::ranges::binary_search(running, client) && !at.has_only_pulls;
    if (is_past(at.consumed))
      ++counts.consumed;
    else if (reports && is_past(at.pulled))
      ++counts.in_flight;
    else if (reports)
      ++counts.waiting;
  }
  return counts;
}

bool broadcast_tracker::take_report(const commit_offsets& report) {
  auto* member = find(report.group, report.client);
  if (member == nullptr || !member->asked) return false;
  auto& position = member->position;
  for (const auto& one : report.positions)
    if (member->topics.contains(one.queue.topic) && broker_.is_in_open_topic(one)
        && one.queue.id.value >= 0
        && one.queue.id.value < broker_.open_topic(one.queue.topic)->read_queues)
      position.consumed[one.queue] =
        one.offset <= broker_.stored_end(one.queue) ? one.offset : queue_offset{};
  // Only later pulls count, because a frozen client reports nothing either.
  if (!position.consumed.empty())
    position.has_only_pulls = false;
  else if (!position.pulled.empty() && !std::exchange(position.has_only_pulls, true))
    position.pulled.clear();
  return true;
}

void broadcast_tracker::log_positions_when_due() {
  constexpr int retention_rounds = 6;
  if (broker_.now() < next_round_ || broker_.check_role(service::writing)) return;
  next_round_ = broker_.now() + retention_rounds * broker_.config().store.clean_resource_interval;
  for (auto& [group, members] : members_) {
    for (auto& [client, member] : members) {
      member.position.end_round();
      ask(group, member);
    }
    if (members.empty()) continue;
    broker_.request(broker_.metadata_store(), load_broadcast_members{group})
      .then([this, name = group](const broadcast_members& known) { log_slowest(name, known); },
            [](const caf::error&) {}); // or in the next round
  }
}

void broadcast_tracker::log_slowest(const group_name& group, const broadcast_members& known) {
  if (!members_.contains(group)) return;
  std::map<client_id, const broadcast_position*> positions;
  for (const auto& [client, member] : members_.at(group)) {
    // A join is under way, and may set the offsets back.
    if (!known.topics.contains(client) ? !member.topics.empty()
                                       : known.topics.at(client) != member.topics)
      return;
    positions.emplace(client, &member.position);
  }
  for (auto& row : slowest_member_rows(group, known, positions))
    broker_.send(broker_.metadata_store(), save_checked_reader{std::move(row)});
}

void broadcast_tracker::forget_positions(const group_name& group, const topic_name& topic) {
  const auto found = members_.find(group);
  if (found == members_.end()) return;
  for (auto& [client, member] : found->second)
    for (auto* known :
         {&member.position.pulled, &member.position.consumed, &member.position.first_pulled,
          &member.position.pulled_last_round, &member.position.pulled_earlier})
      std::erase_if(*known, [&](const auto& one) { return one.first.topic == topic; });
}

caf::result<group_description> broadcast_tracker::describe(const lag_monitor_handle& monitor,
                                                           const describe_group& request) {
  auto promise = broker_.promise<group_description>();
  const auto fail = [promise](const caf::error& why) { decltype(promise){promise}.deliver(why); };
  const auto complete = [=, this](group_description& found) {
    const auto group = std::make_shared<group_description>(std::move(found));
    if (!group->queues.empty()
        || (group->summary.members > 0 && group->summary.model != message_model::broadcasting))
      return respond(group, {}, promise);
    broker_.request(broker_.metadata_store(), load_broadcast_members{request.group})
      .then([=, this](const broadcast_members& all) { respond(group, all, promise); }, fail);
  };
  broker_.request(monitor, request).then(complete, fail);
  return promise;
}

void broadcast_tracker::respond(const std::shared_ptr<group_description>& group,
                                const broadcast_members& members,
                                caf::typed_response_promise<group_description> promise) {
  const auto& name = group->summary.group;
  std::map<topic_name, std::set<client_id>> readers;
  for (const auto& [client, topics] : members.topics) {
    for (const auto& topic : topics)
      if (broker_.open_topic(topic) != nullptr) readers[topic].insert(client);
    if (auto* member = find(name, client)) ask(name, *member);
  }
  if (readers.empty()) return static_cast<void>(promise.deliver(*group));
  group->summary.model = message_model::broadcasting;
  const countdown open{readers.size(), [promise, group](const caf::error& why) mutable {
                         why ? promise.deliver(why) : promise.deliver(*group);
                       }};
  for (const auto& one : readers) {
    const auto count = queue_count(name, *broker_.open_topic(one.first), one.second);
    broker_.request(broker_.handle(), get_topic_stats{one.first, count})
      .then(
        [=, this](const topic_stats& stats) {
          for (const auto& [id, bounds] : stats.queues)
            group->queues.push_back(slowest(group->summary, one.second, {one.first, id}, bounds));
          open.finish();
        },
        [=](const caf::error& why) { open(why); });
  }
}

/// With queues that were just removed, because the tool looks at them once more.
std::int32_t broadcast_tracker::queue_count(const group_name& group, const topic_config& topic,
                                            const std::set<client_id>& readers) {
  auto count = std::max(topic.read_queues, topic.write_queues);
  for (const auto& client : readers)
    if (const auto* member = find(group, client))
      for (const auto* known : {&member->position.pulled, &member->position.consumed})
        for (const auto& [queue, offset] : *known)
          if (queue.topic == topic.topic) count = std::max(count, queue.id.value + 1);
  return count;
}

group_queue broadcast_tracker::slowest(const group_summary& group,
                                       const std::set<client_id>& readers, const local_queue& queue,
                                       const queue_bounds& bounds) {
  group_queue result{queue, {}, bounds.max, bounds.max, bounds.min};
  for (const auto& client : readers) {
    const auto* member = find(group.group, client);
    const bool is_running = std::ranges::binary_search(group.clients, client);
    const auto from =
      member == nullptr ? bounds.min : member->position.needed_from(queue, bounds, is_running);
    result.committed = std::min(result.committed, from);
    if (is_running && from < bounds.max) result.owner = client;
  }
  return result;
}

} // namespace cafmq

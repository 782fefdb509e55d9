#include "actors/broker/cluster_sync/group_starts_actor.hpp"

#include <algorithm>
#include <caf/event_based_actor.hpp>

#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/groups.hpp"
#include "messages/operations.hpp"

namespace cafmq::cluster_sync {

namespace {

constexpr std::chrono::seconds start_request_limit{10};
/// The mark must follow the offsets in the log, and a group saves those within 100 ms.
constexpr std::chrono::seconds mark_delay{1};

/// Whether the other broker has the group's place in the topic only until it takes a deletion.
bool is_deleted(const group_start_job& job, const group_name& group, const topic_name& topic) {
  return std::ranges::any_of(job.deletions, [&](const missed_deletion& one) {
    return one.broker == job.other && (one.group.value.empty() || one.group == group)
           && (one.topic.value.empty() || one.topic == topic);
  });
}

/// A commit has no effect in a queue that a consumer has taken meanwhile.
void start_group(caf::event_based_actor* self, const broker_handle& host, const group_name& group,
                 const std::vector<queue_position>& starts, const countdown& open) {
  const auto fail = [=](const caf::error& why) { open.finish(why); };
  const auto commit = [=](const committed_offsets& known) {
    commit_offsets missing{group, {"cluster-sync"}, {}};
    for (std::size_t i = 0; i < known.positions.size(); ++i)
      if (known.positions[i].offset == no_offset) missing.positions.push_back(starts.at(i));
    if (missing.positions.empty()) return open.finish();
    make_request(self, host, start_request_limit, std::move(missing))
      .then([=](const offsets_committed&) { open.finish(); }, fail);
  };
  fetch_offsets query{group, {}};
  query.queues.reserve(starts.size());
  for (const auto& one : starts)
    query.queues.push_back(one.queue);
  make_request(self, host, start_request_limit, update_group{group})
    .then(
      [=](const group_updated&) {
        make_request(self, host, start_request_limit, query).then(commit, fail);
      },
      fail);
}

void start_broadcaster(caf::event_based_actor* self, const group_start_job& job,
                       const broadcast_subscription& member) {
  const auto store = job.metadata_store;
  if (is_deleted(job, member.group, member.topic)) return;
  if (const auto* topic = topic_among(job.topics, member.topic))
    self->anon_send(store, add_broadcast_queues{member.group, member.client,
                                                added_queues(nullptr, *topic), member.since});
}

void start_broadcasters(caf::event_based_actor* self, const group_start_job& job,
                        const group_list& list, const countdown& open) {
  bool may_have_offline = false;
  for (const auto& group : list.groups) {
    const bool broadcasts = group.model == message_model::broadcasting;
    may_have_offline |= broadcasts || (group.consumers && group.members == 0);
    if (broadcasts)
      for (const auto& read : group.subscriptions)
        for (const auto& client : group.clients)
          start_broadcaster(self, job, {group.group, client, read.topic});
  }
  if (!may_have_offline) return open.finish();
  make_request(self, job.other_master, start_request_limit, list_broadcast_members{})
    .then(
      [=](const broadcast_member_list& known) {
        for (const auto& member : known.subscriptions)
          start_broadcaster(self, job, member);
        open.finish();
      },
      [=](const caf::error& why) { open.finish(why); });
}

void start_groups(caf::event_based_actor* self, const group_start_job& job, const group_list& list,
                  const std::function<void()>& done) {
  update_topic mark;
  mark.config.topic = job.cluster_topic;
  mark.changes.emplace()[std::string{groups_started_prefix} + job.other.value] =
    std::to_string(std::ranges::max_element(job.topics, {}, &topic_config::created)->created);
  const countdown open{list.groups.size() + 1, [=, host = job.host](const caf::error& why) {
                         if (!why) self->delayed_anon_send(host, mark_delay, mark);
                         done();
                       }};
  start_broadcasters(self, job, list, open);
  for (const auto& group : list.groups) {
    std::vector<queue_position> starts;
    for (const auto& read : group.topics)
      if (const auto* topic = topic_among(job.topics, read.topic);
          topic != nullptr && !is_deleted(job, group.group, read.topic))
        std::ranges::move(added_queues(nullptr, *topic), std::back_inserter(starts));
    if (starts.empty() || !group.consumers || group.model == message_model::broadcasting)
      open.finish();
    else
      start_group(self, job.host, group.group, starts, open);
  }
}

} // namespace

void start_groups_of_peer(caf::event_based_actor* self, const group_start_job& job,
                          const std::function<void()>& done) {
  if (job.topics.empty()) return done();
  const auto give_up = [=](const caf::error&) { done(); };
  const auto ask_peer = [=](const topic_configs& marks) {
    auto rest = job;
    const auto until = groups_started_until(marks.topics.at(0), job.other);
    std::erase_if(rest.topics, [&](const topic_config& one) { return one.created <= until; });
    if (rest.topics.empty()) return done();
    make_request(self, job.other_master, start_request_limit, list_groups{})
      .then([=](const group_list& list) { start_groups(self, rest, list, done); }, give_up);
  };
  make_request(self, job.host, start_request_limit, get_topic_configs{job.cluster_topic})
    .then(ask_peer, give_up);
}

} // namespace cafmq::cluster_sync

// The groups that a drain waits for: those of all brokers of the cluster.
#include <algorithm>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/groups.hpp"
#include "messages/lag_snapshot.hpp"

namespace cafmq::draining {

namespace {

void note_unknown_readers(pointer self, const broker_name& broker) {
  self->state.unknown_readers =
    "the groups of broker " + broker.value
    + " are unknown, because its master does not respond; start it, or run cafmq cluster forget "
    + broker.value;
}

void add_readers_of(pointer self, const broker_route& broker, const step& then) {
  const auto skip = [=](const caf::error& why) {
    if (code_of(why) != errc::not_supported) note_unknown_readers(self, broker.broker); // Apache's
    self->state.links.brokers.clear();
    then();
  };
  const auto add = [=](const group_list& groups) {
    self->state.readers.add(groups);
    then();
  };
  if (!broker.addresses.contains(0)) return skip({});
  with_link(
    self, self->state.connector, self->state.links.brokers, connect_broker{broker.addresses.at(0)},
    [=](const broker_link& link) {
      make_request(self, link.handle, request_limit, list_groups{}).then(add, skip);
    },
    skip);
}

/// Without an offset, the group could begin at the end of a queue.
void begin_at_first(pointer self, const broker_handle& broker, const group_name& group,
                    const topic_config& topic, const step& then) {
  fetch_offsets wanted{group, {}};
  for (std::int32_t id = 0; id < topic.read_queues; ++id)
    wanted.queues.push_back({topic.topic, {id}});
  ask(self, broker, wanted, [=](const committed_offsets& known) {
    commit_offsets first{group, {"drain"}, {}};
    for (const auto& one : known.positions)
      if (one.offset == no_offset) first.positions.push_back({one.queue, {0}});
    if (first.positions.empty()) return then();
    ask(self, broker, update_group{group}, [=](const group_updated&) {
      ask(self, broker, first, [=](const offsets_committed&) { then(); });
    });
  });
}

} // namespace

void list_upper_bounds(pointer self, const std::function<void(const group_list&)>& then) {
  const auto broker = self->state.host;
  ask(self, broker, get_lag_snapshot{true, request_limit / 2}, [=](const lag_snapshot& all) {
    group_list list;
    list.groups.reserve(all.groups.size());
    for (const auto& one : all.groups) {
      auto& group = list.groups.emplace_back(one->group.summary);
      if (one->details.accuracy == lag_accuracy::unknown
          && group.model == message_model::clustering)
        return end_round(self, "the lag of group " + group.group.value + " is unknown");
      for (std::size_t i = 0; i < group.topics.size(); ++i)
        group.topics[i].messages = one->details.topics[i].at_most;
    }
    then(list);
  });
}

void find_readers(pointer self, const step& then) {
  auto& state = self->state;
  state.readers = {};
  state.unknown_readers.clear();
  const auto is_other = [&](const auto& one) {
    return one.broker.value != state.config.broker_name
           && (one.cluster.value == state.config.broker_cluster_name
               || one.broker.value == state.target_name);
  };
  auto others = state.cluster.brokers;
  std::erase_if(others, std::not_fn(is_other));
  for (const auto& one : state.cluster.missing)
    if (is_other(one) && std::ranges::count(others, one.broker, &broker_route::broker) == 0)
      note_unknown_readers(self, one.broker);
  ask(self, state.host, list_groups{}, [=](const group_list& own) {
    self->state.readers.add(own);
    in_turn(
      others, [=](const broker_route& one, const step& next) { add_readers_of(self, one, next); },
      then);
  });
}

void start_offline_groups(pointer self, const topic_configs& own, const topic_configs& theirs,
                          const step& then) {
  struct reader {
    group_name group;
    topic_config here;
    topic_config there;
  };
  const auto& state = self->state;
  std::vector<reader> offline;
  for (const auto& [name, groups] : state.readers.groups) {
    const auto* here = topic_among(own.topics, name);
    const auto* there = topic_among(theirs.topics, name); // else it was just copied
    if (here == nullptr || !is_of_applications(name, state.config)) continue;
    for (const auto& group : groups)
      if (!state.readers.online.contains(group) && !state.started.contains({group, name}))
        offline.push_back({group, *here, there != nullptr ? *there : *here});
  }
  const auto start = [=](const reader& one, const step& next) {
    begin_at_first(self, self->state.target, one.group, one.there, [=] {
      begin_at_first(self, self->state.host, one.group, one.here, [=] {
        self->state.started.emplace(one.group, one.here.topic);
        next();
      });
    });
  };
  in_turn(std::move(offline), start, then);
}

} // namespace cafmq::draining

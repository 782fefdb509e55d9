// The broker that takes over from a drained one.
#include <algorithm>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/names.hpp"

namespace cafmq::draining {

namespace {

std::string master_address(const cluster_info& info, const std::string& broker) {
  for (const auto& one : info.brokers)
    if (one.broker.value == broker && one.addresses.contains(0)) return one.addresses.at(0);
  return {};
}

void ask_name_server(pointer self, std::size_t at, const step& then) {
  const auto& config = self->state.config;
  if (at == config.namesrv_addr.size())
    return end_round(self, "no name server knows a master of broker " + config.drain_to
                             + "; start it, or drain into another broker");
  const auto ask_next = [=](const caf::error&) { ask_name_server(self, at + 1, then); };
  const auto link = [=](const cluster_info& info) {
    const auto address = master_address(info, self->state.config.drain_to);
    if (address.empty()) return ask_next({});
    ask(self, self->state.connector, connect_broker{address}, [=](const broker_link& found) {
      self->state.target = found.handle;
      then();
    });
  };
  make_request(self, self->state.connector, request_limit,
               connect_name_server{config.namesrv_addr[at]})
    .then(
      [=](const name_server_link& server) {
        make_request(self, server.handle, request_limit, get_cluster_info{}).then(link, ask_next);
      },
      ask_next);
}

bool is_of_applications(const topic_name& topic, const broker_config& config) {
  return !is_system_topic(topic, config) && !is_retry_topic(topic) && !is_dead_letter_topic(topic);
}

void copy_topics(pointer self, const topic_configs& own, const topic_configs& theirs,
                 const step& then) {
  std::vector<topic_config> lacking;
  for (const auto& topic : own.topics) {
    if (!is_of_applications(topic.topic, self->state.config)) continue;
    const auto there =
      std::ranges::lower_bound(theirs.topics, topic.topic, {}, &topic_config::topic);
    if (there == theirs.topics.end() || there->topic != topic.topic)
      lacking.push_back(topic);
    else if ((topic.writable() && !there->writable()) || (topic.readable() && !there->readable()))
      return end_round(self, "topic " + topic.topic.value + " has fewer permissions on broker "
                               + self->state.config.drain_to
                               + "; change them with cafmq topic update");
  }
  in_turn(
    std::move(lacking),
    [=](const topic_config& topic, const step& next) {
      ask(self, self->state.target, update_topic{topic, true},
          [=](const topic_changed&) { next(); });
    },
    then);
}

/// A group that is offline would else begin at the end of the target's queues.
void begin_at_first(pointer self, const group_name& group, const topic_name& topic,
                    const step& then) {
  ask(self, self->state.target, get_topic_configs{topic}, [=](const topic_configs& found) {
    fetch_offsets wanted{group, {}};
    for (std::int32_t id = 0; id < found.topics.front().read_queues; ++id)
      wanted.queues.push_back({topic, {id}});
    ask(self, self->state.target, wanted, [=](const committed_offsets& known) {
      commit_offsets first{group, {"drain"}, {}};
      for (const auto& one : known.positions)
        if (one.offset == no_offset) first.positions.push_back({one.queue, {0}});
      if (first.positions.empty()) return then();
      ask(self, self->state.target, first, [=](const offsets_committed&) { then(); });
    });
  });
}

void start_offline_groups(pointer self, const step& then) {
  using group_and_topic = std::pair<group_name, topic_name>;
  ask(self, self->state.host, list_groups{}, [=](const group_list& all) {
    std::vector<group_and_topic> offline;
    for (const auto& group : all.groups)
      for (const auto& one : group.topics)
        if (group.members == 0 && is_of_applications(one.topic, self->state.config))
          offline.emplace_back(group.group, one.topic);
    in_turn(
      std::move(offline),
      [=](const group_and_topic& one, const step& next) {
        begin_at_first(self, one.first, one.second, next);
      },
      then);
  });
}

void copy_groups(pointer self, const step& then) {
  ask(self, self->state.host, get_group_settings{}, [=](const group_settings_table& known) {
    std::vector<adopt_group> groups;
    groups.reserve(known.groups.size());
    for (const auto& [group, settings] : known.groups)
      groups.push_back({group, encode_group_settings(group, settings)});
    in_turn(
      std::move(groups),
      [=](const adopt_group& group, const step& next) {
        ask(self, operations_of_target(self->state), group, [=](const group_updated&) { next(); });
      },
      [=] { start_offline_groups(self, then); });
  });
}

} // namespace

void find_target(pointer self, const step& then) { ask_name_server(self, 0, then); }

void prepare_target(pointer self, const step& then) {
  ask(self, operations_of_target(self->state), get_drain_status{}, [=](const drain_status& other) {
    if (!other.accepts_sends)
      return end_round(
        self, "broker " + self->state.config.drain_to
                + " is not accepting sends, or is also being drained; choose another target");
    ask(self, self->state.host, get_topic_configs{}, [=](const topic_configs& own) {
      ask(self, self->state.target, get_topic_configs{}, [=](const topic_configs& theirs) {
        copy_topics(self, own, theirs, [=] { copy_groups(self, then); });
      });
    });
  });
}

} // namespace cafmq::draining

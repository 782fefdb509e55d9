// The broker that takes over from a drained one.
#include <algorithm>

#include "actors/broker/context/cluster_lookup_actor.hpp"
#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/log.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/compaction.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/names.hpp"

namespace cafmq::draining {

namespace {

std::string master_address(const cluster_info& info, const std::string& broker) {
  for (const auto& one : info.brokers)
    if (one.broker.value == broker && one.addresses.contains(0)) return one.addresses.at(0);
  return {};
}

/// A master lists only the slaves that are connected.
bool lists_slave(const cluster_info& info, const std::string& broker) {
  const auto is_away = [&](const missing_broker& one) {
    return one.broker.value == broker && one.broker_id > 0;
  };
  const auto is_registered = [&](const broker_route& one) {
    return one.broker.value == broker && one.addresses.upper_bound(0) != one.addresses.end();
  };
  return std::ranges::any_of(info.missing, is_away)
         || std::ranges::any_of(info.stopped_slaves, is_away)
         || std::ranges::any_of(info.brokers, is_registered);
}

void lose_target(pointer self, std::string why) {
  self->state.target = nullptr;
  end_round(self, std::move(why));
}

void use_target(drain_state& state, const std::string& name, const broker_link& link) {
  state.target = link.handle;
  state.target_name = name;
  if (std::exchange(state.prepared, link.handle) == link.handle) return;
  abandon_moves(state);
  state.copied_topics.clear();
  state.copied_groups.clear();
  state.started.clear();
}

using drain_chain = std::map<std::string, broker_settings>;

void cancel_cyclic_drain(pointer self) {
  log::warn("drain-cancelled", "the drain into ", self->state.config.drain_to,
            " is cancelled, because that broker is drained into this one");
  self->state.target = nullptr;
  ask(self, self->state.host, change_settings{{"drainTo="}, {"brokerPermission"}},
      [=](const settings_changed&) { end_round(self); });
}

/// A target that is being drained itself passes its part on. `chain` has the settings of those
/// before it, and `passed` their masters, without this one.
void link_target(pointer self, const drain_chain& chain, const std::vector<broker_handle>& passed,
                 const std::string& name, const step& then) {
  const auto address = master_address(self->state.cluster, name);
  if (address.empty())
    return lose_target(self, "no name server knows a master of broker " + name
                               + "; start it, or drain into another broker");
  ask(self, self->state.connector, connect_broker{address}, [=](const broker_link& link) {
    ask(self, link.handle, get_settings{}, [=](const broker_settings& settings) {
      if (const auto next = drain_target_in(settings); !next.empty()) {
        auto longer = chain;
        longer[name] = settings;
        auto masters = passed;
        masters.push_back(link.handle);
        if (!longer.contains(next)) return link_target(self, longer, masters, next, then);
        if (next == self->state.config.broker_name
            && self->state.scope == drain_scope::rest_of_move) {
          self->state.former_targets = masters;
          self->state.keeps_timers = true;
          return then();
        }
        if (next == self->state.config.broker_name && drain_to_cancel(longer) == next)
          return cancel_cyclic_drain(self);
      }
      ask(self, link.handle, get_broker_status{}, [=](const broker_status& status) {
        const bool is_on_disk = !self->state.config.store.store_path_root_dir.empty();
        if (auto fault = drain_target_fault(status, settings, is_on_disk); !fault.empty())
          return lose_target(self, std::move(fault));
        if (status.replication.copies.empty() && lists_slave(self->state.cluster, name))
          return lose_target(self, "broker " + name
                                     + " has no slave in sync; start one, or if they "
                                       "were removed, run cafmq cluster forget "
                                     + name);
        self->state.target_has_slaves = !status.replication.copies.empty();
        self->state.target_epoch = status.epoch;
        self->state.former_targets = passed;
        use_target(self->state, name, link);
        then();
      });
    });
  });
}

topic_config topic_for_target(topic_config topic, const std::string& source) {
  std::erase_if(topic.attributes, [](const auto& one) {
    return one.first.starts_with(copied_keys_prefix)
           || (one.first.starts_with(pending_keys_prefix) && one.second != "true");
  });
  if (is_compacted(topic)) topic.attributes[std::string{pending_keys_prefix} + source] = "true";
  return topic;
}

void copy_topics(pointer self, const topic_configs& own, const topic_configs& theirs,
                 const step& then) {
  if (auto fault = drain_source_fault(own.topics); !fault.empty())
    return end_round(self, std::move(fault));
  std::vector<topic_config> lacking;
  for (const auto& topic : own.topics) {
    if (!is_of_applications(topic.topic, self->state.config)
        || self->state.copied_topics.contains(topic.topic))
      continue;
    const auto* there = topic_among(theirs.topics, topic.topic);
    if (there == nullptr)
      lacking.push_back(topic_for_target(topic, self->state.config.broker_name));
    else if (is_compacted(topic)
             && (!is_compacted(*there) || there->write_queues != topic.write_queues))
      return end_round(self, "the compacted topic " + topic.topic.value
                               + " has another policy or other queues on broker "
                               + self->state.target_name + "; delete it there");
    else if ((topic.writable() && !there->writable()) || (topic.readable() && !there->readable()))
      return end_round(self, "topic " + topic.topic.value + " has fewer permissions on broker "
                               + self->state.target_name + "; change them with cafmq topic update");
    else
      self->state.copied_topics.insert(topic.topic);
  }
  in_turn(
    std::move(lacking),
    [=](const topic_config& topic, const step& next) {
      ask(self, self->state.target, update_topic{topic, true},
          [=](const topic_changed&) { next(); });
    },
    then);
}

void copy_groups(pointer self, const step& then) {
  ask(self, self->state.host, get_group_settings{}, [=](const group_settings_table& known) {
    std::vector<adopt_group> groups;
    groups.reserve(known.groups.size());
    for (const auto& [group, settings] : known.groups)
      if (!self->state.copied_groups.contains(group)) groups.push_back({group, settings});
    in_turn(
      std::move(groups),
      [=](const adopt_group& group, const step& next) {
        ask(self, operations_of_target(self->state), group, [=](const group_updated&) {
          self->state.copied_groups.insert(group.group);
          next();
        });
      },
      then);
  });
}

/// nullopt: it waits on. `status` is that of `asked`; null: that has not responded.
std::optional<caf::error> outcome_of(pointer self, unreplicated_move& one,
                                     const broker_handle& asked, const broker_status* status) {
  const auto& state = self->state;
  const auto unknown = [&](const char* why) {
    return make_error(errc::outcome_unknown, "broker " + state.target_name + why);
  };
  if (one.master != state.prepared) return unknown(" has a new master");
  if (status != nullptr && one.master == asked) {
    if (status->epoch != one.epoch || status->replication.duty != broker_duty::leading)
      return unknown(" has a new master");
    // The lag is measured after the end of the log, so this is never beyond the slave's position.
    const auto end = one.end.value_or(status->store.log_max);
    const auto has_it = [&](const copy_status& slave) {
      return slave.behind_bytes <= status->store.log_max - end;
    };
    one.end = end;
    if (!state.target_has_slaves || std::ranges::any_of(status->replication.copies, has_it))
      return caf::error{};
  }
  if (self->clock().now() < one.deadline) return std::nullopt;
  return unknown(" has not replicated the moved messages to a slave");
}

} // namespace

void await_replication(pointer self, unreplicated_move stored) {
  auto& state = self->state;
  if (stored.master == state.prepared && !state.target_has_slaves) return stored.then({});
  state.unreplicated.push_back(std::move(stored));
  if (!std::exchange(state.is_checking_replication, true)) self->send(self, check_replication{});
}

void ask_for_replication(pointer self) {
  using namespace std::chrono_literals;
  const auto asked = self->state.prepared;
  // The response says nothing about later moves.
  const auto earlier =
    std::make_shared<std::vector<unreplicated_move>>(std::exchange(self->state.unreplicated, {}));
  const auto settle = [=](const broker_status* status) {
    auto& state = self->state;
    for (auto& one : *earlier)
      if (const auto outcome = outcome_of(self, one, asked, status))
        one.then(*outcome);
      else
        state.unreplicated.push_back(std::move(one));
    state.is_checking_replication = !state.unreplicated.empty();
    if (state.is_checking_replication)
      self->delayed_send(self, state.target ? 10ms : 500ms, check_replication{});
  };
  make_request(self, asked, request_limit, get_broker_status{})
    .then([=](const broker_status& status) { settle(&status); },
          [=](const caf::error&) { settle(nullptr); });
}

void find_target(pointer self, const step& then) {
  const auto link = [=](const cluster_info& info) {
    self->state.cluster = info;
    ask(self, self->state.host, get_settings{}, [=](const broker_settings& own) {
      link_target(self, drain_chain{{self->state.config.broker_name, own}}, {},
                  self->state.config.drain_to, then);
    });
  };
  look_up_cluster(self, {self->state.connector, &self->state.links, self->state.config.namesrv_addr,
                         request_limit, link});
}

void prepare_target(pointer self, const step& then) {
  ask(self, self->state.host, get_topic_configs{}, [=](topic_configs& here) {
    const auto own = std::make_shared<const topic_configs>(std::move(here));
    ask(self, self->state.target, get_topic_configs{}, [=](topic_configs& there) {
      const auto theirs = std::make_shared<const topic_configs>(std::move(there));
      const step start = [=] { start_offline_groups(self, *own, *theirs, then); };
      copy_topics(self, *own, *theirs,
                  [=] { copy_groups(self, [=] { find_readers(self, start); }); });
    });
  });
}

} // namespace cafmq::draining

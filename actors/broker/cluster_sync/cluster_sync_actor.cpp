#include "actors/broker/cluster_sync/cluster_sync_actor.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <tuple>
#include <utility>

#include "actors/broker/cluster_sync/group_starts_actor.hpp"
#include "actors/broker/cluster_sync/missed_broadcasters.hpp"
#include "actors/broker/cluster_sync/missed_deletions_actor.hpp"
#include "actors/broker/cluster_sync/start_offsets_actor.hpp"
#include "actors/broker/cluster_sync/sync_marks.hpp"
#include "actors/broker/cluster_sync/sync_plan.hpp"
#include "actors/broker/context/cluster_lookup_actor.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/read_messages.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/retention_time.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/storing.hpp"

namespace cafmq::cluster_sync {

/// A reminder to itself.
struct next_round {};

} // namespace cafmq::cluster_sync

CAFMQ_LOCAL_MESSAGE(cafmq::cluster_sync::next_round)

namespace cafmq::cluster_sync {

namespace {

constexpr std::chrono::seconds request_limit{5};
constexpr std::chrono::milliseconds role_interval{500};
/// A difference counts only if it lasts this long, because a command goes from broker to broker.
constexpr std::chrono::milliseconds second_look{2'000};
/// Between the rounds of a new master that waits for another broker.
constexpr std::chrono::milliseconds pending_interval{1'000};
constexpr std::size_t changes_per_round_max = 5'000;

struct peer {
  broker_name broker;
  broker_definitions definitions{};
  bool has_responded = false; ///< in this round
};

/// It is computed again only when the definitions or the responding peers have changed.
template <class Result>
struct comparison {
  /// By address; this broker's is empty.
  std::map<std::string, decltype(broker_definitions::version)> versions;
  Result result;
};

/// What a round has found of groups and members that started on other brokers.
struct found_starts {
  sync_mark mark;
  std::set<broker_name> responded{};
  std::map<group_name, group_start> groups{};
  std::set<std::tuple<group_name, client_id, topic_name>> broadcasters{};
  bool lacks_former = false; ///< something that the former round has found was not applied
};

/// Of one term as the master.
struct term_state {
  sync_marks marks;
  std::optional<found_starts> former{}; ///< nullopt: this is the first round with another broker
  /// Groups that were deleted here, or have lost a topic, until the others have followed. The time
  /// is when this broker takes them back.
  std::map<group_name, sync_marks::time_point> removed{};
  std::shared_ptr<start_offsets_progress> offsets = std::make_shared<start_offsets_progress>();
};

struct sync_state {
  static inline const char* name = "cluster_sync";

  cluster_sync_parts parts;
  link_cache links;
  broker_definitions own;
  std::map<std::string, peer> peers; ///< by address
  std::optional<sync_plan> former;   ///< nullopt: this is the master's first round
  std::set<broker_name> starting;    ///< whose groups are getting their offsets
  comparison<sync_plan> plan;
  comparison<std::map<std::string, std::vector<topic_config>>> added_later; ///< by address
  term_state term;
  found_starts found;     ///< in this round
  bool postpones = false; ///< in this round: something waits for its second look
  bool has_led = false;
  std::set<broker_name> others; ///< in this round: all broker names of the cluster but this one
  bool can_compare = false;     ///< in this round: another master has responded, or none ever will
};

using pointer = caf::stateful_actor<sync_state>*;

local_broker_handle host_of(pointer self) { return self->state.parts.broker; }

sync_mark mark_now(pointer self) {
  const auto& parts = self->state.parts;
  return {parts.clock(), parts.counters->log.last().store.log_max};
}

void publish_marks(pointer self) {
  self->state.parts.counters->peers.post(self->state.term.marks.status(self->clock().now()));
}

/// Called as long as this broker is not the master.
void reset_term(pointer self) {
  auto& state = self->state;
  state.term = {{mark_now(self), self->clock().now()}};
  if (state.parts.config.namesrv_addr.empty()) state.term.marks.set_alone();
  publish_marks(self);
}

void end_round(pointer self, const std::set<std::string>& problems,
               std::chrono::milliseconds rest) {
  auto text = problems.empty() ? std::string{} : *problems.begin();
  if (problems.size() > 1)
    text += " (and " + std::to_string(problems.size() - 1) + " more differences)";
  auto& board = self->state.parts.counters->disagreement;
  if (!text.empty() && text != board.last()) log::warn("brokers-disagree", text);
  board.post(std::move(text));
  self->delayed_send(self, rest, next_round{});
}

template <class Request>
void apply_change(pointer self, const std::string& subject, const Request& request,
                  const std::shared_ptr<std::set<std::string>>& problems, const countdown& open) {
  make_request(self, host_of(self), request_limit, request)
    .then(
      [=](const reply_to<local_broker_handle, Request>&) {
        log::info("cluster-change-applied", "this broker had missed a cluster-wide change of ",
                  subject, ", and has applied it");
        open.finish();
      },
      [=](const caf::error& why) {
        if (code_of(why) != errc::topic_exist_already)
          problems->insert("a cluster-wide change of " + subject
                           + " cannot be applied here: " + sentence(why));
        open.finish();
      });
}

sync_plan plan_of(const sync_state& state) {
  peer_definitions masters, slaves;
  for (const auto& [address, one] : state.peers)
    if (one.has_responded && one.broker.value == state.parts.config.broker_name)
      slaves[address] = &one.definitions;
    else if (one.has_responded && one.definitions.is_master)
      masters[one.broker.value] = &one.definitions;
  return plan_sync(state.own, masters, slaves);
}

std::map<std::string, std::vector<topic_config>> added_later_of(const sync_state& state) {
  std::map<std::string, std::vector<topic_config>> result;
  for (const auto& [address, one] : state.peers)
    if (one.has_responded)
      result[address] = topics_added_later(state.own.topics, one.definitions.topics);
  return result;
}

template <class Result>
const Result& updated(comparison<Result>& known, const sync_state& state,
                      Result (*compute)(const sync_state&)) {
  decltype(known.versions) versions{{"", state.own.version}};
  for (const auto& [address, one] : state.peers)
    if (one.has_responded) versions[address] = one.definitions.version;
  if (versions != known.versions) known = {std::move(versions), compute(state)};
  return known.result;
}

/// A command deletes a group on one broker after another, and may have to wait for some.
void note_removed_groups(pointer self, const broker_definitions& next) {
  constexpr std::chrono::minutes one_deletion{10};
  const auto topics_in = [](const std::string& json) {
    return decode_group_settings(json).observed.start.topics.size();
  };
  // The definitions omit a group with default settings, such as this one after its last lane.
  const auto is_only_a_parent = [](const std::string& json) {
    auto settings = decode_group_settings(json);
    return !std::exchange(settings.lane_history, {}).empty() && settings == group_settings{};
  };
  for (const auto& [group, json] : self->state.own.groups)
    if (const auto now = next.groups.find(group);
        now == next.groups.end() ? !is_only_a_parent(json)
                                 : now->second != json && topics_in(now->second) < topics_in(json))
      self->state.term.removed[group] = self->clock().now() + one_deletion;
}

/// Goes on only at a master.
void ask_own(pointer self, const std::function<void()>& then) {
  const auto wait = [=](const caf::error&) {
    self->state.former.reset();
    end_round(self, {}, role_interval);
  };
  make_request(self, host_of(self), request_limit, get_definitions{self->state.own.version})
    .then(
      [=](broker_definitions& found) {
        auto& own = self->state.own;
        if (found.version != own.version) {
          note_removed_groups(self, found);
          own = std::move(found);
        }
        if (!own.is_master) reset_term(self);
        own.is_master ? then() : wait({});
      },
      wait);
}

peer_definitions other_masters(const sync_state& state) {
  peer_definitions masters;
  for (const auto& [address, one] : state.peers)
    if (one.has_responded && one.definitions.is_master && state.others.contains(one.broker))
      masters[one.broker.value] = &one.definitions;
  return masters;
}

/// It runs beside the rounds, so that a slow broker delays no change.
void start_groups_of_peers(pointer self) {
  auto& state = self->state;
  const auto& added_later = updated(state.added_later, state, added_later_of);
  const auto deletions = pending_deletions(state.own, other_masters(state));
  for (const auto& [address, one] : state.peers) {
    const auto link = state.links.brokers.find(address);
    if (!one.has_responded || link == state.links.brokers.end()
        || !state.starting.insert(one.broker).second)
      continue;
    start_groups_of_peer(self,
                         {state.parts.broker,
                          {state.parts.config.broker_cluster_name},
                          one.broker,
                          link->second.handle,
                          added_later.at(address),
                          state.parts.metadata_store,
                          deletions},
                         [self, other = one.broker] { self->state.starting.erase(other); });
  }
}

/// The other broker's clock may be wrong, so a start that is new here is not later than the last
/// comparison.
void adopt_starts(pointer self, const std::function<void(const caf::error&)>& then) {
  auto& state = self->state;
  state.found.groups = updated(state.plan, state, plan_of).starts;
  const bool has_all = state.found.responded.size() == state.others.size();
  std::erase_if(state.term.removed, [&](const auto& one) {
    return self->clock().now() >= one.second
           || (state.found.groups.erase(one.first) == 0 && has_all);
  });
  const auto& former = state.term.former;
  std::vector<local_group_update> changes;
  for (const auto& [group, start] : state.found.groups) {
    const bool is_new = former && !former->groups.contains(group);
    if (is_new || changes.size() >= changes_per_round_max
        || (former && former->groups.at(group) != start)) {
      state.postpones = true;
      state.found.lacks_former |= !is_new;
      continue;
    }
    auto& change = changes.emplace_back(local_group_update{{group}});
    change.start = start;
    if (!state.own.groups.contains(group))
      change.start->at = std::min(start.at, state.parts.counters->peers.last().with_current);
    for (auto& one : change.start->topics)
      one.at = std::min(one.at, state.found.mark.time);
  }
  const countdown open{changes.size(), [=, is_current = changes.empty()](const caf::error& why) {
                         is_current ? then(why) : ask_own(self, [=] { then(why); });
                       }};
  for (auto& one : changes)
    make_request(self, host_of(self), request_limit, std::move(one))
      .then([=](const group_updated&) { open.finish(); },
            [=](const caf::error& why) { open.finish(why); });
}

void adopt_broadcaster(pointer self, const broadcast_subscription& member) {
  auto& state = self->state;
  const std::tuple key{member.group, member.client, member.topic};
  if (!state.found.broadcasters.insert(key).second) return;
  if (state.term.former && !state.term.former->broadcasters.contains(key)) {
    state.postpones = true;
    return;
  }
  if (!state.own.groups.contains(member.group)) return;
  const auto* topic = topic_among(state.own.topics, member.topic);
  add_broadcast_queues request{member.group, member.client, {}, member.since, member.topic};
  if (topic != nullptr) request.added = added_queues(nullptr, *topic);
  self->anon_send(state.parts.metadata_store, std::move(request));
}

void adopt_broadcasters(pointer self, const std::function<void(const caf::error&)>& then) {
  const auto& state = self->state;
  std::vector<broker_handle> masters;
  for (const auto& [address, one] : state.peers)
    if (one.has_responded && state.found.responded.contains(one.broker)
        && !one.definitions.groups.empty() && state.links.brokers.contains(address))
      masters.push_back(state.links.brokers.at(address).handle);
  const countdown open{masters.size(), then};
  const auto fail = [=](const caf::error& why) { open.finish(why); };
  const auto compare = [=](const broadcast_member_list& theirs) {
    if (theirs.subscriptions.empty()) return open.finish();
    make_request(self, self->state.parts.metadata_store, request_limit, list_broadcast_members{})
      .then(
        [=](const broadcast_member_list& own) {
          for (const auto& one : missed_broadcasters(own.subscriptions, theirs.subscriptions))
            adopt_broadcaster(self, one);
          open.finish();
        },
        fail);
  };
  for (const auto& master : masters)
    make_request(self, master, request_limit, list_broadcast_members{}).then(compare, fail);
}

/// What was postponed was not there in the former round, so this broker has all of that one.
void complete_round(pointer self, bool has_failed) {
  auto& state = self->state;
  auto& term = state.term;
  if (!state.postpones && !has_failed)
    term.marks.complete(state.found.responded, state.found.mark);
  else if (term.former && !has_failed && !state.found.lacks_former)
    term.marks.complete(term.former->responded, term.former->mark);
  if (term.former || !state.found.responded.empty()) term.former = std::move(state.found);
  publish_marks(self);
}

void finish_round(pointer self, std::set<std::string> problems, std::chrono::milliseconds rest) {
  const auto& state = self->state;
  const auto& config = state.parts.config;
  const auto now = self->clock().now();
  if (auto held = state.term.marks.problem(state.parts.clock(), consumed_message_time, now);
      !held.empty() && !has_retention(config.store))
    problems.insert(std::move(held));
  if (state.postpones) rest = std::min(rest, second_look);
  if (state.term.marks.status(now).is_pending) rest = std::min(rest, pending_interval);
  end_round(self, problems, rest);
}

/// Pre: this broker has the settings of the others, because a group with offsets cannot become a
/// lane.
void sync_group_starts(pointer self, const std::function<void()>& then) {
  start_groups_of_peers(self);
  adopt_starts(self, [=](const caf::error& group_failure) {
    adopt_broadcasters(self, [=](const caf::error& member_failure) {
      const auto& state = self->state;
      complete_round(self, group_failure || member_failure);
      store_start_offsets(self, state.parts.broker, state.parts.metadata_store, state.own,
                          state.term.offsets);
      then();
    });
  });
}

/// Members with new subscriptions may have started while this broker name had no master.
void inherit_selections(pointer self) {
  for (const auto& [address, one] : self->state.peers)
    if (one.has_responded && one.definitions.is_master)
      for (const auto& [group, text] : one.definitions.groups)
        if (auto theirs = decode_group_settings(text).observed.selections; !theirs.empty())
          make_request(self, host_of(self), request_limit,
                       store_selections{group, std::move(theirs), true})
            .then([](const metadata_saved&) {}, [](const caf::error&) {});
}

void carry_out(pointer self, const std::set<std::string>& failures) {
  auto plan = updated(self->state.plan, self->state, plan_of);
  const auto former = std::exchange(self->state.former, plan);
  const auto missed = plan.missed.size();
  std::size_t taken = 0;
  const auto postponed = std::erase_if(plan.missed,
                                       [&](const auto& one) {
                                         return (former && !former->missed.contains(one.first))
                                                || ++taken > changes_per_round_max;
                                       })
                         + std::erase_if(plan.disagreements, [&](const auto& one) {
                             return !former || !former->disagreements.contains(one);
                           });
  const auto interval = self->state.parts.config.cluster_sync_interval;
  const bool still_lacks = self->state.parts.counters->may_lack_groups && !self->state.can_compare;
  if (still_lacks) self->state.former.reset();
  const auto rest = std::min(interval, still_lacks     ? role_interval
                                       : postponed > 0 ? second_look
                                                       : interval);
  const auto problems = std::make_shared<std::set<std::string>>(std::move(plan.disagreements));
  problems->insert(failures.begin(), failures.end());
  const auto finish = [=, has_caught_up = plan.missed.size() == missed] {
    const auto end = [=] { finish_round(self, *problems, rest); };
    has_caught_up ? sync_group_starts(self, end) : end();
  };
  const countdown open{plan.missed.size(), [=, is_first = !former](const caf::error&) {
                         if (is_first) inherit_selections(self);
                         self->state.parts.counters->may_lack_groups = still_lacks;
                         missed == 0 ? finish() : ask_own(self, finish);
                       }};
  for (const auto& one : plan.missed)
    std::visit([&](const auto& request) { apply_change(self, one.first, request, problems, open); },
               one.second);
}

/// Deletions come first, so that this broker then takes what the others have created again.
void take_deletions(pointer self) {
  const auto& state = self->state;
  const auto masters = other_masters(state);
  const auto plan = plan_deletions({state.parts.config.broker_name}, state.own, masters,
                                   !masters.empty() && masters.size() == state.others.size());
  if (plan.missed.empty() && plan.needless.empty()) return carry_out(self, {});
  const auto problems = std::make_shared<std::set<std::string>>();
  const countdown open{plan.missed.size() + plan.needless.size(), [=](const caf::error&) {
                         ask_own(self, [=] { carry_out(self, *problems); });
                       }};
  for (const auto& one : plan.missed)
    take_missed_deletion(self, host_of(self), one, [=](std::string problem) {
      if (!problem.empty()) problems->insert(std::move(problem));
      open.finish();
    });
  for (const auto& one : plan.needless)
    make_request(self, host_of(self), request_limit, record_deletion{one, true})
      .then([=](const deletion_recorded&) { open.finish(); },
            [=](const caf::error&) { open.finish(); });
}

void ask_peer(pointer self, const std::string& address, const countdown& open) {
  const auto take = [=](broker_definitions& found) {
    auto& known = self->state.peers.at(address);
    if (found.version != known.definitions.version) known.definitions = std::move(found);
    known.has_responded = true;
    if (known.definitions.is_master && self->state.others.contains(known.broker))
      self->state.found.responded.insert(known.broker);
    self->state.can_compare |= known.definitions.is_master;
    open.finish();
  };
  const auto skip = [=](const caf::error& why) {
    const bool has_nothing = !why || code_of(why) == errc::not_supported; // as Apache's broker
    self->state.can_compare |= has_nothing;
    if (has_nothing) self->state.found.responded.insert(self->state.peers.at(address).broker);
    self->state.links.brokers.erase(address);
    open.finish();
  };
  with_link(
    self, self->state.parts.connector, self->state.links.brokers, connect_broker{address},
    [=](const broker_link& link) {
      if (!link.is_native) return skip({});
      make_request(self, link.handle, request_limit,
                   get_definitions{self->state.peers.at(address).definitions.version})
        .then(take, skip);
    },
    skip);
}

std::map<broker_name, std::chrono::milliseconds> missing_times(const std::set<broker_name>& names,
                                                               const cluster_info& cluster) {
  std::map<broker_name, std::chrono::milliseconds> result;
  for (const auto& name : names)
    result.try_emplace(name);
  // A name that has never had a master in this site is listed with its other replicas.
  std::set<broker_name> unmastered = names;
  for (const auto& one : cluster.brokers)
    unmastered.erase(one.broker);
  for (const auto& one : cluster.missing)
    if (const bool is_first = unmastered.erase(one.broker) > 0;
        names.contains(one.broker) && (one.broker_id == 0 || is_first))
      result[one.broker] = std::chrono::milliseconds{one.missing_ms};
  return result;
}

void ask_peers(pointer self, const cluster_info& cluster) {
  auto& state = self->state;
  const auto& config = state.parts.config;
  auto former = std::exchange(state.peers, {});
  for (const auto& broker : cluster.brokers)
    for (const auto& [id, address] : broker.addresses) {
      const bool is_own = broker.broker.value == config.broker_name;
      if (broker.cluster.value == config.broker_cluster_name
          && (is_own ? id != 0 && !config.controller_addr.empty() : id == 0))
        state.peers[address] = {broker.broker, std::move(former[address].definitions)};
    }
  state.others.clear();
  const auto note_name = [&](const auto& one) {
    if (one.cluster.value == config.broker_cluster_name && one.broker.value != config.broker_name)
      state.others.insert(one.broker);
  };
  std::ranges::for_each(cluster.brokers, note_name);
  std::ranges::for_each(cluster.missing, note_name);
  if (!cluster.brokers.empty())
    state.term.marks.set_names(missing_times(state.others, cluster), state.found.mark);
  publish_marks(self);
  std::erase_if(state.links.brokers,
                [&](const auto& one) { return !state.peers.contains(one.first); });
  const auto is_other = [&](const auto& one) {
    return one.second.broker.value != config.broker_name;
  };
  state.can_compare = !cluster.brokers.empty() && std::ranges::none_of(state.peers, is_other);
  // Its own definitions are read last, so that it overwrites no change that has come meanwhile.
  const countdown open{state.peers.size(),
                       [=](const caf::error&) { ask_own(self, [=] { take_deletions(self); }); }};
  for (const auto& [address, one] : state.peers)
    ask_peer(self, address, open);
}

void begin_round(pointer self) {
  ask_own(self, [=] {
    const auto& parts = self->state.parts;
    self->state.found = {mark_now(self)};
    self->state.postpones = false;
    if (!std::exchange(self->state.has_led, true) && !self->state.own.is_new)
      parts.counters->may_lack_groups = false;
    look_up_cluster(self,
                    {parts.connector, &self->state.links, parts.config.namesrv_addr, request_limit,
                     [=](const cluster_info& cluster) { ask_peers(self, cluster); }});
  });
}

caf::behavior cluster_sync_actor(pointer self, const cluster_sync_parts& parts) {
  make_safe(self);
  self->state.parts = parts;
  reset_term(self);
  parts.counters->may_lack_groups = true;
  self->monitor(parts.broker);
  self->set_down_handler([=](const caf::down_msg& down) {
    if (down.source == self->state.parts.broker.address()) return self->quit();
    self->state.links.forget(down.source);
  });
  self->send(self, next_round{});
  // CAF's delayed_anon_send names its sender, so the mark of started groups gets a response.
  return {[=](next_round) { begin_round(self); }, [](const topic_changed&) {}};
}

} // namespace

} // namespace cafmq::cluster_sync

caf::actor cafmq::spawn_cluster_sync(caf::actor_system& system, cluster_sync_parts parts) {
  return system.spawn(cluster_sync::cluster_sync_actor, std::move(parts));
}

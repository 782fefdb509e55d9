#include <algorithm>
#include <caf/actor_cast.hpp>
#include <cassert>
#include <utility>

#include "actors/broker/replication/controlled_keeper_state_actor.hpp"
#include "actors/rules/quorum.hpp"
#include "actors/support/log.hpp"

// What a replica finds out about itself for the controllers.

namespace cafmq::controlled_keeper {

namespace {

/// Name servers probe twice a second.
constexpr std::chrono::milliseconds probe_lifetime{1'250};

std::int32_t name_servers_reaching(const broker_counters& counters,
                                   caf::actor_clock::time_point now) {
  return static_cast<std::int32_t>(std::ranges::count_if(
    counters.probed.last(), [&](const auto& one) { return now - one.second < probe_lifetime; }));
}

replica_fault fault_of(const controlled_keeper_state& state, caf::actor_clock::time_point now) {
  const auto disk = state.disk.fault(now, state.lease);
  // The controllers may still hear a master that does not hear them, and so has no lease.
  const bool is_unanswered = state.answered && now - *state.answered > state.lease * 3 / 4;
  const bool lacks_quorum = state.role->current() == broker_duty::leading
                            && (is_unanswered
                                || 1 + std::ssize(state.members.available())
                                     < state.config.replicas_min(state.replicas.size()));
  const bool disk_works = disk == replica_fault::none || disk == replica_fault::slow_disk;
  return lacks_quorum && disk_works ? replica_fault::no_quorum : disk;
}

void probe(pointer self, std::int64_t id, const std::string& address) {
  if (!self->state.probes.open.insert(id).second) return;
  const auto limit = self->state.lease / 2;
  const auto finish = [=](bool has_answered) {
    auto& probes = self->state.probes;
    if (probes.open.erase(id) == 0) return;
    if (has_answered ? probes.reachable.insert(id).second : probes.reachable.erase(id) > 0)
      report_now(self);
  };
  const auto fail = [=](const caf::error&) { finish(false); };
  make_request(self, self->state.parts.connector, limit, connect_broker{address})
    .then(
      [=](const broker_link& link) {
        make_request(self, link.handle, limit, describe_log{})
          .then([=](const log_description&) { finish(true); }, fail);
      },
      fail);
}

} // namespace

replica_condition condition_of(pointer self) {
  assert(self->state.log);
  const auto& state = self->state;
  replica_condition result;
  result.tip = tip_at(*state.log, state.log->end);
  result.acknowledged = tip_at(*state.log, state.log->acknowledged);
  result.stable = tip_at(*state.log, std::min(state.log->acknowledged, state.log->synced));
  if (!state.log->epochs.empty()) result.newest_epoch = state.log->epochs.back().number;
  result.log_id = state.log_id;
  result.fault = fault_of(state, self->clock().now());
  result.replicas_min = state.config.replicas_min(state.replicas.size());
  result.reachable.assign(state.probes.reachable.begin(), state.probes.reachable.end());
  result.fence = state.obeyed_fence;
  if (state.parts.counters)
    result.name_servers = name_servers_reaching(*state.parts.counters, self->clock().now());
  return result;
}

void take_health(pointer self, const log_health& health) {
  auto& state = self->state;
  state.log = health.log;
  const auto track = [now = self->clock().now()](auto& since, bool holds) {
    since = holds ? std::optional{since.value_or(now)} : std::nullopt;
  };
  track(state.hiding_since, health.hides_deliveries);
  track(state.withholding_since, health.withholds_grants);
  track(state.refusing_since,
        health.refuses_grants && state.role->current() == broker_duty::leading);
}

void hand_over_for_grants(pointer self) {
  auto& state = self->state;
  if (!state.refusing_since || self->clock().now() < *state.refusing_since + 2 * state.lease)
    return;
  const auto successor = std::ranges::find_if(state.replicas, [&](const known_replica& one) {
    return one.id != state.config.broker_id && one.is_running && one.fault == replica_fault::none
           && std::ranges::count(state.members.available(), one.id) > 0;
  });
  if (successor == state.replicas.end()) return;
  state.refusing_since.reset(); // a failed attempt is repeated after the same time
  self->send(self, hand_over{state.now.epoch, successor->id});
}

void probe_peers(pointer self, bool is_wanted) {
  auto& state = self->state;
  if (!is_wanted) {
    state.probes = {};
    return;
  }
  const auto now = self->clock().now();
  if (now < state.probes.next) return;
  state.probes.next = now + state.lease / 8;
  for (const auto& one : state.replicas)
    if (one.id != state.config.broker_id) probe(self, one.id, one.address);
}

void read_log_id(pointer self) {
  auto& state = self->state;
  if (std::exchange(state.reads_log_id, true)) return;
  make_request(self, state.parts.metadata_store, caf::infinite, describe_log{})
    .then(
      [=](const log_description& own) {
        self->state.reads_log_id = false;
        self->state.log_id = own.log_id;
      },
      [=](const caf::error&) { self->state.reads_log_id = false; });
}

/// The follower answers after it has stopped, and the commit log after the last piece that the
/// follower has acknowledged.
void obey_fence(pointer self, const epoch_fence& fence) {
  auto& state = self->state;
  if (fence.epoch == 0 || fence.epoch < state.now.epoch || fence.epoch < state.fence.epoch
      || fence == state.fence)
    return;
  state.fence = fence;
  const auto fail = [=](const caf::error&) { self->state.fence.token = 0; }; // it is sent again
  const auto vote = [=](const log_health& health) {
    take_health(self, health);
    if (self->state.fence != fence) return;
    self->state.obeyed_fence = fence;
    report_now(self);
  };
  state.role->stop_following();
  state.role->query_follower(
    [=](const follow_news&) {
      make_request(self, self->state.parts.commit_log, caf::infinite, get_log_health{})
        .then(vote, fail);
    },
    fail);
}

} // namespace cafmq::controlled_keeper

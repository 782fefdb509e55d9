#pragma once

#include <doctest/doctest.h>
#include <map>
#include <utility>
#include <vector>

#include "actors/broker/consumer_group/progress_machine.hpp"
#include "config/broker_config.hpp"

namespace cafmq::test {

/// A progress machine for two queues that begin at offset 10, and the log that it is saved to.
struct progress_fixture {
  struct saved_group {
    std::vector<queue_position> offsets; ///< later ones win
    std::vector<queue_owner> owners;
    std::vector<queue_reset> resets;
    progress_machine::grant_number grants = 0;
  };

  const local_queue first{{"orders"}, {0}};
  const local_queue second{{"orders"}, {1}};
  const group_member a{{"a"}, 1};
  const group_member b{{"b"}, 2};
  progress_machine::time_point now{};
  saved_group saved;
  progress_machine machine;

  progress_fixture() { fail_over(); }

  static queue_facts facts() {
    return {[](const local_queue&) {
              return queue_bounds{{10}, {1'000'000}};
            },
            [](const local_queue&) { return queue_offset{10}; },
            [](const local_queue&) { return std::optional<queue_offset>{}; },
            [] { return wall_time_ms{1}; }};
  }
  void save() {
    for (auto& one : machine.take_changed_offsets())
      saved.offsets.push_back(std::move(one));
    if (auto owners = machine.take_changed_owners(now)) {
      saved.owners = std::move(owners->owners);
      saved.resets = std::move(owners->resets);
    }
    saved.grants = machine.last_grant();
  }
  void confirm() {
    save();
    machine.confirm_grants(saved.grants);
  }
  void fail_over() {
    machine = progress_machine(consumer_group_settings_of({}), {"g"}, facts(), saved.offsets,
                               saved.owners, saved.resets, now);
    saved.grants = 0;
  }
  static join_consumer_group join_request(const client_id& client, bool chooses = true) {
    join_consumer_group request;
    request.client = client;
    request.subscriptions = {{{"orders"}, "*", 0}};
    request.is_push_client = chooses;
    if (chooses) request.sharing.strategy = choosing_strategy;
    return request;
  }
  void join(const group_member& who, bool chooses = true) {
    REQUIRE(machine.join(join_request(who.client, chooses), who.process, who.process, now));
  }
  void rebalance() {
    cluster_queues queues{{"broker-a"}};
    queues.set(first.topic, {{first.topic, {"broker-a"}, {0}}, {first.topic, {"broker-a"}, {1}}});
    machine.rebalance(queues, now);
  }
  bool claim(const group_member& who, const local_queue& queue) {
    return machine.claim(who, {who.client, queue}, now)->is_granted;
  }
  void commit(const group_member& who, const local_queue& queue, std::int64_t offset) {
    REQUIRE_FALSE(machine.commit(who, {{"g"}, who.client, {{queue, {offset}}}}, who.process));
  }
  bool holds(const group_member& who, const local_queue& queue) const {
    return !machine.confirmed_locks(who, {queue}).queues.empty();
  }
  std::int64_t offset_in(const local_queue& queue) const {
    return machine.offsets().find(queue).offset.value;
  }
};

} // namespace cafmq::test

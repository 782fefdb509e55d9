#pragma once

#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/broker/consumer_group/consumer_group_actor.hpp"
#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/groups.hpp"
#include "messages/local_join.hpp"
#include "support/deterministic_system.hpp"
#include "support/memory_files.hpp"

namespace cafmq::test {

using ids = std::vector<std::int32_t>;

inline local_queue queue(std::int32_t id) { return {{"orders"}, {id}}; }

/// A member that answers for itself: joins, beats, gives back what it is told to.
struct group_client {
  std::string client;
  test::probe probe;
};

/// A consumer group with a real metadata store, and members that speak for themselves.
struct group_stage {
  deterministic_system system;
  broker_config config;
  log_past past;
  std::shared_ptr<memory_files> disk = std::make_shared<memory_files>();
  metadata_store_handle metadata = spawn_metadata_store(
    system.system(), placement::shared_thread,
    {load_metadata(memory_files::port(disk))->tables, memory_files::port(disk), system.clock()});
  std::shared_ptr<std::int32_t> read_queues = std::make_shared<std::int32_t>(0);
  probe host = system.spawn_probe();
  consumer_group_handle group = start("g");
  group_client a{"a", system.spawn_probe()};
  group_client b{"b", system.spawn_probe()};

  consumer_group_handle start(const std::string& name, std::vector<queue_owner> owners = {}) {
    auto stored = system.ask<group_progress>(metadata, load_offsets{{name}});
    auto result =
      spawn_consumer_group(system.system(), consumer_group_settings_of(config),
                           {{name},
                            stored->offsets,
                            metadata,
                            host.as<local_broker_handle>(),
                            [](const local_queue&) {
                              return queue_bounds{{2}, {100}, 0, 0};
                            },
                            system.clock(),
                            past,
                            std::move(owners),
                            stored->resets,
                            {},
                            {},
                            {},
                            [count = read_queues](const topic_name&) { return *count; }});
    system.settle();
    return result;
  }
  local_join join_of(const group_client& who) {
    local_join request;
    request.group = {"g"};
    request.client = {who.client};
    request.subscriptions = {{{"orders"}, "*", 0}};
    return request;
  }
  caf::expected<group_joined> join(const group_client& who) {
    return system.ask_from<group_joined>(who.probe, group, join_of(who));
  }
  /// The broker tells of `count` queues of its own.
  void tell_queues(std::int32_t count = 4) {
    topic_queues_changed news{{"orders"}, {}};
    for (std::int32_t i = 0; i < count; ++i)
      news.queues.push_back({{"orders"}, {"broker-a"}, {i}});
    system.send(group, news);
  }
  void join_both() {
    join(a);
    tell_queues();
    join(b);
    release(a, {2, 3});
  }
  queue_assignment assignment(const group_client& who) {
    return who.probe.last<queue_assignment>().value_or(queue_assignment{});
  }
  ids queues_of(const group_client& who) {
    ids result;
    auto newest = assignment(who);
    for (const auto& assigned : newest.queues)
      result.push_back(assigned.queue.id.value);
    return result;
  }
  void release(const group_client& who, const ids& queues, std::int64_t offset = -1) {
    release_queues notice{{"g"}, {who.client}, {}};
    for (auto id : queues)
      notice.queues.push_back({queue(id), {offset}});
    system.send_from(who.probe, group, notice);
  }
  void commit(const group_client& who, std::int32_t id, std::int64_t offset) {
    CHECK(system.ask_from<offsets_committed>(
      who.probe, group, commit_offsets{{"g"}, {who.client}, {{queue(id), {offset}}}}));
  }
  std::int64_t committed(std::int32_t id) {
    auto answer = system.ask<committed_offsets>(group, fetch_offsets{{"g"}, {queue(id)}});
    return answer->positions.at(0).offset.value;
  }
  ids lock(const group_client& who, const ids& queues) {
    lock_queues request{{"g"}, {who.client}, {}};
    for (auto id : queues)
      request.queues.push_back(queue(id));
    ids held;
    auto answer = system.ask_from<locked_queues>(who.probe, group, request);
    for (const auto& one : answer->queues)
      held.push_back(one.id.value);
    return held;
  }
};

} // namespace cafmq::test

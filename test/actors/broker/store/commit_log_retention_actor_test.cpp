#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <cstddef>
#include <doctest/doctest.h>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/broker/protocol/retention_messages.hpp"
#include "support/log_stage.hpp"

namespace commit_log_retention_actor_test {

using namespace cafmq;
using namespace cafmq::test;

TEST_CASE("commit_log: a new master stores sends while it finds the starts of many queues") {
  log_stage s{flush_disk_type::async_flush};
  topic_policies policies;
  for (int i = 0; i < 250; ++i) {
    const auto topic = "topic" + std::to_string(i);
    policies.retentions[{topic}] = std::chrono::hours{1};
    REQUIRE(s.send(batch_of(topic, 0, {"old"})));
  }
  s.system.kill(s.log, caf::exit_reason::user_shutdown);
  constexpr wall_time_ms two_hours_later = 7'201'000;
  auto opened = message_store::open(s.directory, s.config, {}, "1", two_hours_later);
  REQUIRE(opened);
  s.view = (*opened)->view();
  s.log = spawn_commit_log(s.system.system(), placement::shared_thread, s.config,
                           {std::move(*opened), s.counters, [] { return two_hours_later; },
                            [](wall_time_ms) { return 12; }, nullptr, s.lease});
  const auto source = s.system.system().spawn([=]() -> caf::behavior {
    return {[=](const get_consumer_positions&) {
      return retention_facts{{}, std::make_shared<const topic_policies>(policies)};
    }};
  });
  const auto log = caf::actor_cast<caf::actor>(s.log);
  s.system.send(log, use_position_source{caf::actor_cast<metadata_store_handle>(source)});
  const auto moved = [&] {
    return std::ranges::count_if(policies.retentions, [&](const auto& one) {
      return s.view->bounds({one.first, {0}}).min.value == 1;
    });
  };
  REQUIRE(moved() == 0);

  std::optional<std::ptrdiff_t> moved_at_send;
  s.directory.clock = [&] { // each write asks for the time
    if (s.stored() == 0) moved_at_send = moved();
    return two_hours_later;
  };
  caf::anon_send(log, lead_log{2});
  caf::anon_send(log, batch_of("orders", 0, {"meanwhile"}));
  s.system.settle();
  s.directory.clock = nullptr;
  CHECK(s.stored() == 1);
  CHECK(moved_at_send.value_or(250) <= 100);
  CHECK(moved() == 250);
}

TEST_CASE("commit_log: each checkpoint of many queues lists all of them") {
  log_stage s{flush_disk_type::async_flush};
  constexpr int queues = 2 * entries_per_step + 1;
  for (const int round : {1, 2}) {
    for (int queue = 0; queue < queues; ++queue)
      REQUIRE(s.send(batch_of("orders", queue, {"x"})));
    s.system.advance(s.config.flush_consume_queue_thorough_interval + std::chrono::seconds{1});
    const auto saved =
      read_manifest(s.directory.read_small(manifest_path)->value_or("")).value_or(store_manifest{});
    CHECK(std::ranges::count_if(saved.synced.queues,
                                [=](const auto& one) { return one.second.max.value == round; })
          == queues);
  }
}

} // namespace commit_log_retention_actor_test

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

#include "actors/broker/lag/lag_monitor_actor.hpp"
#include "actors/broker/protocol/selection_messages.hpp"
#include "messages/lag_snapshot.hpp"
#include "messages/storing.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::lag_monitor_actor_test {

/// One actor stands in for the broker, the cold reader, and 600 groups with a tag filter.
struct monitored {
  static constexpr int groups = 600;
  int broker_requests = 0, publications = 0, reads = 0;
  bool are_groups_silent = false, is_disk_stalled = false;
  std::int64_t queue_end = 10;
  std::chrono::milliseconds group_delay{0};
  std::shared_ptr<const void> validity = std::make_shared<char>();
  test::deterministic_system system;
  lag_monitor_handle monitor;

  caf::behavior sources(caf::event_based_actor* self) {
    const auto delayed = std::make_shared<std::vector<std::function<void()>>>();
    return {[this, self](const find_group_actor&) {
              ++broker_requests;
              return found_group_actor{caf::actor_cast<consumer_group_handle>(self)};
            },
            [this, self, delayed](const publish_group&) {
              ++publications;
              published_group group{{}, {{{{"orders"}, {0}}, {.committed = {0}}}}};
              group.validity = validity;
              auto promise = self->make_response_promise();
              auto respond = [=]() mutable {
                promise.deliver(group_publication{std::make_shared<published_group>(group)});
              };
              if (group_delay > 0ms) {
                self->delayed_send(self, group_delay, std::uint64_t{delayed->size()});
                delayed->emplace_back(respond);
              } else if (!are_groups_silent) {
                respond();
              }
              return promise;
            },
            [delayed](std::uint64_t due) { std::exchange(delayed->at(due), nullptr)(); },
            [this, self](const scan_selections& request) {
              ++reads;
              scanned_selections found;
              for (const auto& one : request.scans)
                found.selected.emplace_back(std::vector{one.span.from});
              auto promise = self->make_response_promise();
              if (!is_disk_stalled) promise.deliver(found);
              return promise;
            },
            [this](const get_store_times& request) {
              ++reads;
              return store_times{std::vector<wall_time_ms>(request.messages.size(), 7)};
            }};
  }

  monitored() {
    const auto all = system.spawn([this](caf::event_based_actor* self) { return sources(self); });
    monitor = spawn_lag_monitor(system.system(), {caf::actor_cast<local_broker_handle>(all),
                                                  caf::actor_cast<cold_reader_handle>(all),
                                                  {[this](const local_queue&) {
                                                    return queue_bounds{{0}, {queue_end}};
                                                  }},
                                                  system.clock()});
    lag_facts_changed facts;
    for (int i = 0; i < groups; ++i)
      facts.consumers[{std::to_string(i)}] = lag_group_facts{{subscription{{"orders"}, "paid"}}};
    system.send(monitor, facts);
  }

  reported_group last_group() {
    const auto found = system.await<lag_snapshot>(monitor, get_lag_snapshot{}, 3s);
    REQUIRE(found);
    REQUIRE(std::ssize(found->groups) == groups);
    return *found->groups.back();
  }
};

TEST_CASE_FIXTURE(monitored, "lag_monitor: a repeated look asks only for what has changed") {
  CHECK(last_group().group.summary.lag == 1);
  broker_requests = publications = reads = 0;
  CHECK(last_group().group.summary.waiting_since == 7);
  CHECK(reads == 0);
  queue_end = 20;
  CHECK(last_group().group.summary.lag == 2);
  CHECK(publications == 0);
  validity.reset();
  last_group();
  CHECK(publications == groups);
  CHECK(broker_requests == 0);
}

TEST_CASE_FIXTURE(monitored, "lag_monitor: a stalled disk gives an estimate, and gets one read") {
  is_disk_stalled = true;
  CHECK(last_group().details.accuracy == lag_accuracy::estimated);
  CHECK(last_group().group.summary.lag == 10);
  CHECK(reads == 1);
}

TEST_CASE_FIXTURE(monitored,
                  "lag_monitor: a silent group is estimated at first, and then unknown") {
  validity.reset();
  CHECK(last_group().details.accuracy == lag_accuracy::exact);
  are_groups_silent = true;
  CHECK(last_group().details.accuracy == lag_accuracy::estimated);
  system.advance(2min);
  CHECK(last_group().details.accuracy == lag_accuracy::unknown);
  auto open = system.request<group_description>(monitor, describe_group{{"1"}});
  system.kill(monitor, caf::exit_reason::user_shutdown);
  REQUIRE(open.done());
  CHECK(code_of(open.get().error()) == errc::service_not_available);
}

TEST_CASE_FIXTURE(monitored, "lag_monitor: only a first count that advances gets more time") {
  const auto accuracy_within = [&](std::chrono::milliseconds limit) {
    const auto found =
      system.await<lag_snapshot>(monitor, get_lag_snapshot{false, 100ms, 100}, limit);
    REQUIRE(found);
    return found->groups.back()->details.accuracy;
  };
  validity.reset();
  are_groups_silent = true;
  CHECK(accuracy_within(150ms) == lag_accuracy::unknown);
  group_delay = 90ms;
  CHECK(accuracy_within(10s) == lag_accuracy::exact);
  CHECK(accuracy_within(150ms) == lag_accuracy::estimated);
  system.advance(10s);
}

} // namespace cafmq::lag_monitor_actor_test

// A request that waits for messages obeys what has changed when it wakes.
#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

#include "actors/support/request_actor.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/group_flow.hpp"
#include "messages/popping.hpp"
#include "support/producing_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::test::waiting_reads_test {

struct stage : producing_stage {
  std::shared_ptr<std::int32_t> received = std::make_shared<std::int32_t>(0);
  std::shared_ptr<std::int32_t> responses = std::make_shared<std::int32_t>(0);

  template <class Reply, class Request>
  void wait_for_messages(Request request) {
    inside("shop", [&] {
      return system.system().spawn(
        [=, to = broker("a"), sum = received, count = responses](caf::event_based_actor* self) {
          make_request(self, to, caf::infinite, request)
            .then(
              [=](const Reply& found) {
                *sum += found.count;
                ++*count;
              },
              [=](const caf::error&) { ++*count; });
        });
    });
  }
  void start_waiting(bool pops, int clients) {
    for (int i = 0; i < clients; ++i) {
      const client_id client{std::to_string(i)};
      if (pops)
        wait_for_messages<popped_messages>(
          pop_messages{{"billing"}, client, {"orders"}, 8, 1'000'000, 1h, 20s});
      else
        wait_for_messages<pulled_messages>(
          pull_messages{{"billing"}, client, {"orders"}, {0}, {0}, 8, 1'000'000, 20s, {}});
    }
    system.advance(2s);
    REQUIRE(*responses == 0);
  }
  void limit(const std::optional<std::string>& rate) {
    REQUIRE(ask<group_updated>(
      update_group{.group = {"billing"}, .attributes = {{rate_limit_attribute, rate}}}));
  }
};

TEST_CASE("waiting reads: they get nothing that is sent after consuming was forbidden") {
  for (const bool pops : {false, true})
    for (const auto& rate : {std::optional<std::string>{}, std::optional<std::string>{"100"}})
      for (const bool pauses_group : {true, false}) {
        stage s;
        s.limit(rate);
        s.start_waiting(pops, 2);
        topic_config orders;
        orders.topic = {"orders"};
        orders.read_queues = orders.write_queues = 1;
        orders.perm = permission::write;
        if (pauses_group)
          REQUIRE(s.ask<group_updated>(update_group{.group = {"billing"}, .consume_enable = 0}));
        else
          REQUIRE(s.ask<topic_changed>(update_topic{orders}));
        s.send_async(3);
        s.system.advance(2s);
        REQUIRE(s.ended->stored.size() == 3);
        CHECK(*s.responses == 2);
        CHECK(*s.received == 0);
      }
}

TEST_CASE("waiting reads: what was read ahead is not delivered after consuming was forbidden") {
  stage s;
  s.send_async(2);
  s.system.advance(1s);
  pop_messages pop{{"billing"}, {"test"}, {"orders"}, 1, 1'000'000, 1h, 20s};
  pop.order = pop_order::one_by_one;
  const auto first = s.ask<popped_messages>(pop);
  REQUIRE(first);
  REQUIRE(first->count == 1);
  s.wait_for_messages<popped_messages>(pop); // the second message is read, and blocked
  s.system.advance(1s);
  topic_config orders;
  orders.topic = {"orders"};
  orders.read_queues = orders.write_queues = 1;
  orders.perm = permission::write;
  REQUIRE(s.ask<topic_changed>(update_topic{orders}));
  REQUIRE(s.ask<popped_settled>(
    settle_popped{{"billing"}, {{first->queue, first->history, first->since, {0}, 1}}}));
  s.system.advance(1s);
  CHECK(*s.responses == 1);
  CHECK(*s.received == 0);
}

TEST_CASE("waiting reads: those that wake together keep the rate limit") {
  for (const bool pops : {false, true}) {
    stage s;
    s.limit("10");
    s.start_waiting(pops, 30);
    s.send_async(300);
    s.system.advance(1s);
    CHECK(*s.received >= 10);
    CHECK(*s.received <= 20);
    s.system.advance(3s);
    CHECK(*s.responses == 30);
  }
}

TEST_CASE("waiting reads: below the rate limit they get a whole batch at once") {
  for (const bool pops : {false, true}) {
    stage s;
    s.limit("10");
    s.start_waiting(pops, 1);
    s.send_async(8);
    s.system.advance(40ms);
    CHECK(*s.received == 8);
  }
}

} // namespace cafmq::test::waiting_reads_test

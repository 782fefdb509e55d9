#include <caf/typed_event_based_actor.hpp>
#include <doctest/doctest.h>

#include "support/virtual_cluster.hpp"

namespace queue_life_test {

using namespace cafmq;
using namespace std::chrono_literals;
using test::virtual_cluster;

// Offsets belong to one life of a queue: consumers that kept some from an earlier life miss
// nothing.

namespace {

const std::vector<subscription> all_orders{{{"orders"}, "*", 0}};

consumer_config member_of(const std::string& group) {
  consumer_config config;
  config.consumer_group = group;
  config.from = consume_from::first_offset;
  return config;
}

/// Keeps the offsets of one broadcasting member in memory.
local_offset_handle::behavior_type
offset_keeper(local_offset_handle::pointer,
              const std::shared_ptr<std::vector<consumed_position>>& kept) {
  return {
    [=](const load_local_offsets&) { return local_offsets{*kept}; },
    [=](const save_local_offsets& list) {
      *kept = list.positions;
      return local_offsets_saved{};
    },
  };
}

} // namespace

TEST_CASE("C1 queue life: a member that lives through a power cut gets what is sent after it") {
  for (auto wait : {0s, 1s, 5s, 60s}) { // between the restart and the new messages
    CAPTURE(wait.count());
    virtual_cluster s;
    s.start_broker();
    s.create_topic("orders");
    s.consume("m1", member_of("billing"), all_orders);
    s.system.advance(21s);
    for (int i = 0; i < 20; ++i)
      s.send("orders", i % 4, "old " + std::to_string(i));
    s.system.advance(1s);
    s.power_cut("broker-a");
    s.start_broker();
    s.system.advance(wait);
    s.log.clear();
    for (int i = 0; i < 20; ++i)
      s.send("orders", i % 4, "new " + std::to_string(i));
    s.system.advance(60s);
    CHECK(s.bodies().size() == 20);
  }
}

TEST_CASE("C3 queue life: a broadcasting member gets all of a topic that was made again") {
  virtual_cluster s;
  s.start_broker();
  s.create_topic("orders");
  auto kept = std::make_shared<std::vector<consumed_position>>();
  auto keeper = s.system.spawn(offset_keeper, kept);
  auto config = member_of("news");
  config.model = message_model::broadcasting;
  auto first = s.consume("m1", config, all_orders, nullptr, keeper);
  s.send_many("orders", 40);
  s.system.advance(1s);
  s.close(first);
  REQUIRE(kept->size() == 4);
  CHECK(kept->front().offset == queue_offset{10});
  s.remove_topic("orders");
  s.system.advance(1s);
  s.create_topic("orders");
  s.send_many("orders", 20);
  s.log.clear();
  auto again = s.consume("m1", config, all_orders, nullptr, keeper);
  s.system.advance(1s);
  CHECK(s.bodies().size() == 20);
  // The topic is made again while the member lives.
  s.remove_topic("orders");
  s.system.advance(1s);
  s.create_topic("orders");
  s.log.clear();
  s.send_many("orders", 8);
  s.system.advance(60s);
  CHECK(s.bodies().size() == 8);
}

} // namespace queue_life_test

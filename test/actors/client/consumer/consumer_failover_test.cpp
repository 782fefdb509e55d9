#include <caf/typed_event_based_actor.hpp>
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/client/consumer/consumer_actor.hpp"
#include "messages/batch_messages.hpp"
#include "support/deterministic_system.hpp"
#include "support/fake_broker.hpp"

namespace consumer_failover_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

/// A member of a broker name.
struct member_copy {
  std::shared_ptr<test::fake_broker_script> script = std::make_shared<test::fake_broker_script>();
  broker_handle handle;

  test::fake_queue& queue() { return *script->queue; }
};

listener_handle::behavior_type counting_listener(listener_handle::pointer,
                                                 std::map<std::int64_t, int>* times) {
  return {[=](const consume_batch& batch) {
    for_each_message(batch, [&](const received_message& message) {
      ++(*times)[message.queue_offset()];
      return true;
    });
    return consume_result{batch.delivery, {}, no_offset, {}};
  }};
}

/// A consumer of one queue, whose broker has a master and a slave.
struct failover_stage {
  test::deterministic_system system;
  std::map<std::int64_t, int> times; ///< how often each message was consumed
  test::probe client = system.spawn_probe();
  member_copy master = start(100);
  member_copy slave = start(90);
  consumer_handle consumer;

  member_copy start(std::int64_t end) {
    member_copy made;
    made.script->queue.emplace();
    made.script->queue->end = end;
    made.handle = test::spawn_fake_broker(system.system(), made.script);
    return made;
  }
  void consume(bool orderly = false) {
    consumer_config config;
    config.consumer_group = "billing";
    config.from = consume_from::first_offset;
    config.orderly = orderly;
    auto made =
      spawn_consumer(system.system(), {.config = config,
                                       .client = client.as<client_handle>(),
                                       .id = {"m1"},
                                       .subscriptions = {{{"orders"}, "*", 0}},
                                       .listener = system.spawn(counting_listener, &times),
                                       .listen = {},
                                       .recall = {},
                                       .local_offsets = {},
                                       .clock = system.clock()});
    REQUIRE(made);
    consumer = *made;
    slave.queue().is_led = false;
    show(&master, &master);
  }
  /// As the client's actor tells it.
  void show(const member_copy* leader, const member_copy* reader) {
    topic_view view;
    view.topic = {"orders"};
    view.read_queues = {{{"orders"}, {"broker-a"}, {0}}};
    view.addresses[{"broker-a"}] = "10.0.0.1:10911";
    if (leader != nullptr) view.brokers[{"broker-a"}] = leader->handle;
    if (reader != nullptr) view.readers[{"broker-a"}] = reader->handle;
    if (slave.handle) view.slaves[{"broker-a"}][1] = slave.handle;
    system.send(caf::actor_cast<topic_watcher_handle>(consumer), view);
  }
  /// The master's process is killed; its slave begins to stand in after a moment.
  void lose_master() {
    system.kill(master.handle);
    show(nullptr, &slave);
    system.advance(30ms);
    slave.queue().is_led = true;
  }
  /// It comes back with its log and the group's offsets as the slave had them.
  void return_master(std::int64_t end) {
    auto committed = slave.queue().committed;
    slave.queue().is_led = false;
    master = start(end);
    master.queue().committed = committed;
    master.queue().history.log_epoch = 2;
    show(&master, &master);
  }
  /// Messages first..last, each so often.
  bool consumed(std::int64_t first, std::int64_t last, int often = 1) const {
    for (auto offset = first; offset <= last; ++offset)
      if (auto known = times.find(offset); known == times.end() || known->second != often)
        return false;
    return true;
  }
};

} // namespace

TEST_CASE("M6: a group goes on at the slave 100 ms after its master was killed") {
  for (bool orderly : {false, true}) {
    CAPTURE(orderly);
    failover_stage s;
    s.master.queue().end = 50; // it has answered no pull for the rest
    s.consume(orderly);
    s.system.advance(1s);
    CHECK(s.consumed(0, 49));
    s.lose_master();
    CHECK(s.client.last<refresh_topic>());
    s.system.advance(100ms);
    CHECK(s.slave.queue().joins == 1);
    s.system.advance(400ms);
    CHECK(s.consumed(0, 89));
    s.system.advance(5s);
    CHECK(s.slave.queue().committed == 90);
  }
}

TEST_CASE("M7: what a slave lacks that stands in is neither skipped nor consumed again") {
  for (bool orderly : {false, true}) {
    CAPTURE(orderly);
    failover_stage s;
    s.consume(orderly);
    s.system.advance(6s);
    CHECK(s.consumed(0, 99));
    s.lose_master(); // ten of them are not copied
    s.system.advance(20s);
    CHECK(s.times.size() == 100);
    CHECK(s.slave.queue().committed == 100);
    s.return_master(120);
    s.system.advance(2s);
    CHECK(s.consumed(0, 119));
  }
}

TEST_CASE("M7: messages that only the master has are consumed when it is back") {
  failover_stage s;
  s.master.queue().end = 80;
  s.consume();
  s.system.advance(6s);
  s.lose_master();
  s.system.advance(20s);
  CHECK(s.consumed(0, 89));
  CHECK(s.times.size() == 90);
  s.return_master(100);
  s.system.advance(2s);
  CHECK(s.consumed(0, 99));
}

TEST_CASE("M7: a group goes on at the end of a master that has lost messages and returns") {
  failover_stage s;
  s.slave.queue().end = 100;
  s.consume();
  s.system.advance(6s);
  s.lose_master();
  s.system.advance(5s);
  s.return_master(95);
  s.system.advance(5s);
  s.master.queue().end = 105; // other messages have these offsets now
  s.system.advance(30s);
  CHECK(s.consumed(0, 94));
  CHECK(s.consumed(95, 99, 2));
  CHECK(s.consumed(100, 104));
}

TEST_CASE("M7: a slave without the oldest messages does not make a group skip them") {
  failover_stage s;
  s.master.queue().end = 10;
  s.slave.queue().begin = 40;
  s.consume();
  s.system.advance(6s);
  s.lose_master();
  s.system.advance(20s);
  CHECK(s.times.size() == 10);
  s.return_master(100);
  s.system.advance(2s);
  CHECK(s.consumed(0, 99));
}

TEST_CASE("consumer: old messages are pulled from the slave that the master suggests") {
  failover_stage s;
  s.master.queue().old_end = s.slave.queue().old_end = 60;
  s.consume();
  s.system.advance(1s);
  CHECK(s.consumed(0, 99));
  CHECK(s.slave.queue().pulls == 6); // from 10 on, and the last one says that it is enough
  CHECK(s.slave.queue().joins == 0);
}

TEST_CASE("consumer: when the suggested slave fails or dies, its messages come from the master") {
  for (bool dies : {false, true}) {
    CAPTURE(dies);
    failover_stage s;
    s.master.queue().old_end = 60;
    if (dies)
      s.system.kill(s.slave.handle);
    else
      s.slave.queue().begin = 80;
    s.consume();
    s.system.advance(1s);
    CHECK(s.consumed(0, 99));
  }
}

} // namespace consumer_failover_test

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>
#include <memory>
#include <vector>

#include "actors/client/simple_consumer/simple_consumer_actor.hpp"
#include "messages/errors.hpp"
#include "support/deterministic_system.hpp"

namespace simple_consumer_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

caf::behavior fake_slave(caf::event_based_actor*) {
  return {
    [](const join_consumer_group&) -> caf::result<group_joined> {
      return make_error(errc::is_slave, "not the master");
    },
    [](const pop_messages&) -> caf::result<popped_messages> {
      return make_error(errc::is_slave, "not the master");
    },
  };
}

/// It has no messages, and holds each pop for longer than the test lasts.
caf::behavior fake_master(caf::event_based_actor* self) {
  const auto held = std::make_shared<std::vector<caf::response_promise>>();
  return {
    [](const join_consumer_group&) { return group_joined{}; },
    [=](const pop_messages&) { held->push_back(self->make_response_promise()); },
  };
}

struct fixture {
  test::deterministic_system system;
  test::probe client = system.spawn_probe();
  broker_handle slave = caf::actor_cast<broker_handle>(system.spawn(fake_slave));
  broker_handle master = caf::actor_cast<broker_handle>(system.spawn(fake_master));
  simple_consumer_handle consumer;

  fixture() {
    simple_consumer_parts parts;
    parts.config.consumer_group = "billing";
    parts.client = client.as<client_handle>();
    parts.id = {"worker"};
    parts.subscriptions.emplace_back().topic = {"orders"};
    consumer = *spawn_simple_consumer(system.system(), parts);
    system.settle();
  }

  /// The route names a master, and `reader` is the best replica that is connected.
  void connect(const broker_handle& reader) {
    const broker_name broker{"broker-a"};
    topic_view view;
    view.topic = {"orders"};
    view.read_queues = {{view.topic, broker, {0}}};
    view.addresses[broker] = "master:10911";
    view.readers[broker] = reader;
    if (reader == master) view.brokers[broker] = master;
    system.send(consumer, view);
  }
  caf::expected<received_batch> receive() {
    return system.await<received_batch>(consumer, receive_messages{32, 60s, 150ms}, 1s);
  }
  std::string problem() {
    return system.ask<consumer_status>(consumer, get_consumer_status{})->problem;
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "simple_consumer: a slave that connects first causes no error") {
  connect(slave);
  CHECK(receive());
  CHECK(problem().empty());
  SUBCASE("the master connects") {
    connect(master);
    system.advance(5s);
    CHECK(receive());
    CHECK(problem().empty());
  }
  SUBCASE("the master stays unreachable") {
    system.advance(5s);
    const auto refused = receive();
    REQUIRE_FALSE(refused);
    CHECK(code_of(refused.error()) == errc::is_slave);
    CHECK(problem().starts_with("not the master"));
  }
}

TEST_CASE_FIXTURE(fixture, "simple_consumer: the errors of a replaced connection are void") {
  connect(master);
  connect(slave);
  CHECK_FALSE(receive());
  const auto pending = system.request<received_batch>(consumer, receive_messages{32, 60s, 1s});
  system.advance(500ms);
  connect(master);
  system.advance(1s);
  CHECK(pending.succeeded());
  CHECK(problem().empty());
}

TEST_CASE_FIXTURE(fixture, "simple_consumer: an acknowledgement is repeated during a switchover") {
  std::vector errors{errc::service_not_available, errc::is_slave, errc::outcome_unknown};
  master = caf::actor_cast<broker_handle>(system.spawn([&errors] {
    return caf::behavior{
      [](const join_consumer_group&) { return group_joined{}; },
      [&errors](const settle_popped&) -> caf::result<popped_settled> {
        if (errors.empty()) return popped_settled{};
        const auto code = errors.back();
        errors.pop_back();
        return make_error(code, "handing over");
      },
    };
  }));
  connect(master);
  CHECK(system.await<popped_settled>(consumer, settle_received{{"broker-a"}, {}}, 1s));
  CHECK(errors.empty());
}

TEST_CASE_FIXTURE(fixture, "simple_consumer: it joins as often as its broker asks for") {
  int joins = 0;
  master = caf::actor_cast<broker_handle>(system.spawn([&joins] {
    return caf::behavior{[&joins](const join_consumer_group&) {
      ++joins;
      return group_joined{0, 4s};
    }};
  }));
  connect(master);
  system.advance(1s);
  CHECK(joins == 1);
  system.advance(40s); // beyond its own interval, which must start no second series
  CHECK(joins == 11);
}

} // namespace simple_consumer_actor_test

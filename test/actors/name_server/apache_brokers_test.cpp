#include <doctest/doctest.h>

#include "actors/name_server/name_server_actor.hpp"
#include "messages/broker_lookup.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::apache_brokers_test {
namespace {

struct fixture {
  explicit fixture(kv_storage storage = {})
      : name_server(
        spawn_name_server(system.system(), {.order_message_enable = true}, std::move(storage))) {}

  static register_broker member(const char* address, const std::vector<const char*>& topics) {
    register_broker result{{"c"}, {"a"}, 0, address, {1, 1}, {}, "store", 0};
    for (const auto* name : topics)
      result.topics.emplace_back().topic.value = name;
    return result;
  }
  auto register_apache(const test::probe& from, const char* address,
                       const std::vector<const char*>& topics, std::int64_t id = 0,
                       std::chrono::milliseconds timeout = {}) {
    register_apache_broker one{member(address, topics), std::string{address} + "1", timeout};
    one.member.store_id = apache_store_id;
    one.member.broker_id = id;
    return system.ask_from<apache_broker_registered>(from, local(), one);
  }
  template <class Request>
  errc change(const Request& request) {
    const auto done = system.ask_from<name_server_changed>(session, local(), request);
    return done ? errc::none : code_of(done.error());
  }
  local_name_server_handle local() const {
    return caf::actor_cast<local_name_server_handle>(name_server);
  }
  caf::expected<topic_route> route(const char* topic) {
    return system.ask<topic_route>(name_server, get_topic_route{{topic}});
  }

  test::deterministic_system system;
  name_server_handle name_server;
  test::probe session = system.spawn_probe();
  test::probe other = system.spawn_probe();
};

TEST_CASE_FIXTURE(fixture, "name_server: Apache's partial registrations add up until a deletion") {
  REQUIRE(register_apache(session, "h:1", {"one", "two"}));
  REQUIRE(register_apache(session, "h:1", {"three"}));
  CHECK((route("one") && route("three")));
  CHECK(change(remove_topic_route{{"one"}, {"another cluster"}}) == errc::none);
  CHECK(route("one"));
  CHECK(change(remove_topic_route{{"one"}, {"c"}}) == errc::none);
  CHECK_FALSE(route("one"));
  const auto slave = register_apache(other, "h:2", {"stale"}, 1);
  REQUIRE(slave);
  CHECK(slave->master_address == "h:1");
  CHECK(slave->ha_address == "h:11");
  CHECK_FALSE(route("stale"));
}

TEST_CASE_FIXTURE(fixture, "name_server: Apache's broker lives by its connection and its timeout") {
  register_apache(session, "h:1", {"one"}, 0, 15s);
  for (int i = 0; i < 4; ++i) {
    system.advance(10s);
    CHECK(change(apache_broker_signal{{"c"}, "h:1"}) == errc::none);
  }
  CHECK_FALSE(
    system.ask_from<name_server_changed>(other, local(), apache_broker_signal{{"c"}, "h:1", true}));
  CHECK(route("one"));
  system.advance(30s);
  CHECK_FALSE(route("one"));
  register_apache(session, "h:1", {"one"});
  system.kill(session);
  CHECK_FALSE(route("one"));
}

TEST_CASE_FIXTURE(fixture, "name_server: neither kind of broker takes the other's name") {
  register_apache(session, "h:1", {"one"});
  const auto ours = [&] {
    return system.ask_from<broker_registered>(other, name_server, member("h:2", {"one"}));
  };
  CHECK(code_of(ours().error()) == errc::broker_name_taken);
  CHECK(system
          .ask<responsible_brokers>(caf::actor_cast<local_name_server_handle>(name_server),
                                    find_responsible_brokers{{"a"}})
          ->brokers.empty());
  CHECK(change(apache_broker_signal{{"c"}, "h:1", true}) == errc::none);
  REQUIRE(ours());
  CHECK(code_of(register_apache(session, "h:1", {"one"}).error()) == errc::broker_name_taken);
}

TEST_CASE_FIXTURE(fixture, "name_server: a set route outlasts heartbeats, a deleted one does not") {
  const auto heartbeat = [&] {
    REQUIRE(system.ask_from<broker_registered>(other, name_server, member("h:2", {"one"})));
  };
  heartbeat();
  CHECK(change(set_topic_queues{{"one"}, {{{"a"}, 4, 4, 4}, {{"b"}, 4, 4, 6}}})
        == errc::broker_not_exist);
  CHECK(route("one")->queues.at(0).perm == 6);
  CHECK(change(set_topic_queues{{"one"}, {{{"a"}, 4, 4, 4}}}) == errc::none);
  heartbeat();
  CHECK(route("one")->queues.at(0).perm == 4);
  CHECK(change(remove_topic_route{{"one"}, {}}) == errc::none);
  CHECK_FALSE(route("one"));
  heartbeat();
  CHECK(route("one"));
}

TEST_CASE_FIXTURE(fixture, "name_server: routes follow the order configuration") {
  register_apache(session, "h:1", {"one"});
  CHECK(change(change_kv_config{order_topic_namespace, "one", "a:2"}) == errc::none);
  CHECK(route("one")->queues.at(0).write_queues == 2);
  CHECK(system.ask<ordered_route>(local(), get_ordered_route{{"one"}})->order_config == "a:2");
  CHECK(register_apache(session, "h:1", {})->order_topics == kv_entries{{"one", "a:2"}});
  CHECK(change(change_kv_config{order_topic_namespace, "one"}) == errc::none);
  CHECK(route("one")->queues.at(0).write_queues == 4);
}

} // namespace
} // namespace cafmq::apache_brokers_test

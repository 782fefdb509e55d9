#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "runtime/client/consumer_fixture.hpp"
#include "runtime/client/pull_consumer.hpp"

namespace pull_consumer_test {

using namespace cafmq;
using namespace std::chrono_literals;
using test::await_problem;
using test::group;
using fixture = test::consumer_fixture;

namespace {

/// Polls until `count` messages have come.
std::vector<std::string> poll_until(pull_consumer& consumer, std::size_t count) {
  std::vector<std::string> bodies;
  auto deadline = std::chrono::steady_clock::now() + 20s;
  while (bodies.size() < count && std::chrono::steady_clock::now() < deadline) {
    auto messages = consumer.poll(1s);
    REQUIRE_MESSAGE(messages, messages.message());
    for (const auto& message : *messages)
      bodies.emplace_back(message.body());
  }
  return bodies;
}

} // namespace

// test/clients/ours.py runs it for the table of clients.
TEST_CASE("pull_consumer: polls over the remoting protocol") {
  fixture f;
  f.send(5);
  auto settings = f.settings();
  settings.protocol = client_protocol::rocketmq;
  client remoting{settings};
  pull_consumer consumer{remoting, group("billing")};
  REQUIRE(consumer.subscribe("orders"));
  CHECK(poll_until(consumer, 5).size() == 5);
  CHECK(consumer.commit());
}

TEST_CASE("pull_consumer: polls, commits, and another member goes on after the commit") {
  fixture f;
  f.send(30);
  {
    auto config = group("billing");
    config.auto_commit = false;
    pull_consumer consumer{f.members, config};
    CHECK(consumer.poll(0ms).code() == errc::invalid_parameter);
    REQUIRE(consumer.subscribe("orders"));
    CHECK(poll_until(consumer, 30).size() == 30);
    REQUIRE(consumer.commit());
    f.send(10);
    CHECK(poll_until(consumer, 10).size() == 10);
    consumer.close(); // without a commit
    CHECK(consumer.poll(0ms).code() == errc::client_closed);
  }
  pull_consumer consumer{f.members, group("billing")};
  REQUIRE(consumer.subscribe("orders"));
  CHECK(poll_until(consumer, 10).size() == 10);
  consumer.close(); // with one
  pull_consumer last{f.members, group("billing")};
  REQUIRE(last.subscribe("orders"));
  auto nothing = last.poll(300ms);
  REQUIRE(nothing);
  CHECK(nothing->empty());
}

TEST_CASE(
  "pull_consumer: the last to join under a client id consumes, the other one knows why not") {
  fixture f;
  f.send(4);
  auto settings = f.settings();
  settings.instance_name = "fixed";
  client here{settings}, there{settings};
  pull_consumer first{here, group("billing")}, second{there, group("billing")};
  REQUIRE(first.subscribe("orders"));
  REQUIRE(second.subscribe("orders"));
  CHECK_FALSE(poll_until(first, 1).empty());
  CHECK(second.problem().empty()); // it does not run before its first poll
  REQUIRE(second.poll(0ms));
  CHECK(await_problem(first).find("give each consumer its own instance name") != std::string::npos);
  f.send(4);
  CHECK_FALSE(poll_until(second, 1).empty());
  CHECK(second.problem().empty());
}

TEST_CASE("pull_consumer: assigned queues are sought and their offsets asked for") {
  fixture f;
  f.send(40);
  pull_consumer consumer{f.members, group("audit")};
  CHECK(consumer.message_queues("nowhere").code() == errc::topic_not_exist);
  auto queues = consumer.message_queues("orders");
  REQUIRE_MESSAGE(queues, queues.message());
  REQUIRE(queues->size() == 4);
  const auto& queue = queues->front();
  REQUIRE(consumer.assign({queue}));
  CHECK_FALSE(consumer.subscribe("orders"));
  CHECK(consumer.committed(queue).value() <= 0); // no offset, or already where it begins
  CHECK(poll_until(consumer, 10).size() == 10);
  REQUIRE(consumer.commit());
  CHECK(consumer.committed(queue).value() == 10);
  REQUIRE(consumer.seek(queue, 7));
  CHECK(poll_until(consumer, 3).size() == 3);
  REQUIRE(consumer.seek_to_begin(queue));
  CHECK(poll_until(consumer, 10).size() == 10);
  REQUIRE(consumer.seek_to_end(queue));
  f.send(4);
  CHECK(poll_until(consumer, 1).size() == 1);
  CHECK(consumer.offset_for_time(queue, 0).value() == 0);
  CHECK(consumer.seek(queues->back(), 0).code() == errc::invalid_parameter);
}

TEST_CASE("pull_consumer: an offset that the program commits stands, also after a close") {
  fixture f;
  f.send(40);
  std::vector<message_queue> queues;
  {
    pull_consumer consumer{f.members, group("audit")};
    queues = *consumer.message_queues("orders");
    REQUIRE(consumer.assign({queues[0]}));
    CHECK(poll_until(consumer, 10).size() == 10);
    REQUIRE(consumer.poll(0ms)); // what was polled before is consumed now
    REQUIRE(consumer.commit(queues[0], 7));
    CHECK(consumer.committed(queues[0]).value() == 7);
    CHECK(consumer.commit(queues[1], 7).code() == errc::invalid_parameter);
    consumer.close();
    CHECK(consumer.commit(queues[0], 8).code() == errc::client_closed);
  }
  pull_consumer consumer{f.members, group("audit")};
  REQUIRE(consumer.assign({queues[0]}));
  CHECK(poll_until(consumer, 3).size() == 3);
}

TEST_CASE("C1 pull_consumer: what was polled and not closed is delivered again") {
  fixture f;
  f.send(4);
  {
    pull_consumer consumer{f.members, group("billing")};
    REQUIRE(consumer.subscribe("orders"));
    CHECK_FALSE(poll_until(consumer, 1).empty());
  } // no close: as after an exception
  pull_consumer consumer{f.members, group("billing")};
  REQUIRE(consumer.subscribe("orders"));
  CHECK(poll_until(consumer, 4).size() == 4);
}

} // namespace pull_consumer_test

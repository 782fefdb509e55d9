#include <algorithm>
#include <atomic>
#include <doctest/doctest.h>
#include <mutex>
#include <set>
#include <thread>

#include "messages/codec/record.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/client/client_spawning.hpp"
#include "runtime/client/consumer_fixture.hpp"
#include "runtime/client/simple_consumer.hpp"

namespace simple_consumer_test {

using namespace cafmq;
using namespace std::chrono_literals;
using fixture = test::consumer_fixture;

namespace {

const simple_consumer_config billing{.consumer_group = "billing",
                                     .from = consume_from::first_offset};

std::vector<popped_message> receive(simple_consumer& consumer, std::int32_t count = 32,
                                    std::chrono::milliseconds invisible = 60s,
                                    std::chrono::milliseconds wait = 0ms) {
  auto messages = consumer.receive(count, invisible, wait);
  REQUIRE_MESSAGE(messages, messages.message());
  return *messages;
}

} // namespace

TEST_CASE("simple_consumer: many threads and members share the messages, each gets its own") {
  fixture f;
  f.send(400);
  simple_consumer one{f.members, billing}, other{f.members, billing};
  REQUIRE(one.subscribe("orders"));
  REQUIRE(other.subscribe("orders"));
  std::mutex mutex;
  std::multiset<std::string> bodies;
  const auto work = [&](simple_consumer& consumer) {
    for (auto messages = consumer.receive(8, 60s, 1s); messages && !messages->empty();
         messages = consumer.receive(8, 60s, 1s)) {
      std::lock_guard lock{mutex};
      for (const auto& message : *messages)
        bodies.emplace(message.body());
      CHECK(consumer.ack(*messages));
    }
  };
  std::vector<std::thread> threads;
  for (auto* consumer : {&one, &one, &other, &other})
    threads.emplace_back([&, consumer] { work(*consumer); });
  for (auto& thread : threads)
    thread.join();
  CHECK(bodies.size() == 400);
  CHECK(std::set(bodies.begin(), bodies.end()).size() == 400);
}

TEST_CASE("M13 simple_consumer: what is not acknowledged comes again, and is counted") {
  fixture f;
  simple_consumer consumer{f.members, billing};
  REQUIRE(consumer.subscribe("orders", "wanted"));
  f.send(1, "wanted");
  f.send(1, "others");
  const auto first = receive(consumer, 32, 300ms, 10s);
  REQUIRE(first.size() == 1);
  CHECK(first[0].reconsume_times() == 0);
  const auto again = receive(consumer, 32, 60s, 10s);
  REQUIRE(again.size() == 1);
  CHECK(again[0].msg_id() == first[0].msg_id());
  CHECK(again[0].reconsume_times() == 1);
  const auto late = consumer.ack(first[0]);
  CHECK(late.code() == errc::message_not_found);
  CHECK(late.message().find("receipt handle expired") != std::string::npos);
  CHECK(consumer.change_invisible_duration(again[0], 0ms));
  const auto last = receive(consumer, 32, 60s, 10s);
  REQUIRE(last.size() == 1);
  CHECK(consumer.give_up(last[0]));
  CHECK(receive(consumer, 32, 60s, 500ms).empty());
  const auto dead = admin{f.members}.topic_queues({"%DLQ%billing"});
  REQUIRE_MESSAGE(dead, dead.message());
  CHECK(dead->front().bounds.max == queue_offset{1});
}

TEST_CASE("simple_consumer: wrong use gets a sentence") {
  fixture f;
  simple_consumer consumer{f.members, billing};
  CHECK(consumer.receive().code() == errc::invalid_parameter);
  CHECK_FALSE(consumer.subscribe("no topic"));
  CHECK(consumer.subscribe("orders", "price >", expression_type::sql92).code()
        == errc::subscription_parse_failed);
  REQUIRE(consumer.subscribe("orders"));
  f.send(1);
  CHECK(consumer.receive(0, 60s, 0ms).code() == errc::invalid_parameter);
  CHECK(consumer.receive(1, 13h, 0ms).message().find("12 hours") != std::string::npos);
  CHECK(receive(consumer, 1, 60s, 10s).size() == 1);
  CHECK_FALSE(consumer.subscribe("bills"));
  consumer.close();
  CHECK(consumer.receive().code() == errc::client_closed);
  simple_consumer lost{f.members, {.consumer_group = "bad name"}};
  REQUIRE(lost.subscribe("orders"));
  CHECK_FALSE(lost.receive());
}

TEST_CASE("simple_consumer: a topic that nobody serves has a sentence") {
  fixture f;
  simple_consumer consumer{f.members, billing};
  REQUIRE(consumer.subscribe("ordrs"));
  const auto nothing = consumer.receive(32, 60s, 300ms);
  CHECK(nothing.message().find("topic ordrs") != std::string::npos);
}

TEST_CASE("simple_consumer: the retry topic neither causes an error nor hides one") {
  for (const auto protocol : {client_protocol::native, client_protocol::rocketmq}) {
    CAPTURE(protocol);
    fixture f;
    auto config = f.settings();
    config.protocol = protocol;
    const client link{config};
    const auto check_mistyped_topic = [&] {
      simple_consumer mistyped{link, billing};
      REQUIRE(mistyped.subscribe("ordrs"));
      REQUIRE(test::await_problem(mistyped).starts_with("topic ordrs"));
      const auto nothing = mistyped.receive(32, 60s, 300ms);
      CHECK(nothing.code() == errc::broker_not_exist);
      CHECK(nothing.message().starts_with("topic ordrs"));
    };
    f.send(1);
    simple_consumer consumer{link, billing};
    REQUIRE(consumer.subscribe("orders"));
    const auto first = receive(consumer, 1, 60s, 10s);
    REQUIRE(first.size() == 1);
    check_mistyped_topic();
    REQUIRE(consumer.give_up(first[0]));
    // The broker writes the dead letter after its response.
    const auto deadline = std::chrono::steady_clock::now() + 20s;
    while (admin{f.members}.resend_dead_letters({"billing"}).value() == 0)
      REQUIRE(std::chrono::steady_clock::now() < deadline);
    const auto resent = receive(consumer, 1, 60s, 10s);
    REQUIRE(resent.size() == 1);
    CHECK(resent[0].body() == first[0].body());
    REQUIRE(consumer.ack(resent));
    check_mistyped_topic();
  }
}

TEST_CASE("message types: a topic takes only those that it is for") {
  fixture f;
  admin cluster{f.members};
  REQUIRE(cluster.ensure_topic({"later"}, {.type = message_type::delay}));
  const auto refused = f.sender.send(message{{"later"}, "now"});
  CHECK(refused.code() == errc::message_illegal);
  CHECK(refused.message().find("takes messages of type DELAY, not NORMAL") != std::string::npos);
  message delayed{{"later"}, "in a second"};
  delayed.set(property::delay, "1");
  CHECK(f.sender.send(delayed));
  REQUIRE(cluster.update_topic({"later"}, {.type = message_type::any}));
  CHECK(f.sender.send(message{{"later"}, "now"}));
}

TEST_CASE("priorities: sends that share requests each get the queue of their own") {
  fixture f;
  REQUIRE(admin{f.members}.ensure_topic(
    {"jobs"}, {.read_queues = 3, .write_queues = 3, .type = message_type::priority}));
  std::vector<message> jobs(300, {{"jobs"}, "a job"});
  std::vector<std::future<result<send_result>>> results;
  for (auto& job : jobs) {
    job.set(property::priority, std::to_string(results.size() % 3));
    results.push_back(f.sender.send_async(job));
  }
  std::set<std::pair<std::int32_t, std::int64_t>> places;
  for (auto& one : results) {
    const auto sent = one.get();
    REQUIRE_MESSAGE(sent, sent.message());
    CHECK(sent->queue().id.value == std::ssize(places) % 3);
    REQUIRE(places.emplace(sent->queue().id.value, sent->queue_offset()).second);
  }
  CHECK(f.sender.send(std::span{jobs}.first(2)).code() == errc::message_illegal);
  const auto batch = f.sender.send(std::vector{jobs[2], jobs[5]});
  REQUIRE_MESSAGE(batch, batch.message());
  CHECK(batch->back().queue().id.value == 2);
  CHECK(batch->back().queue_offset() == 101);
}

TEST_CASE("priorities: the highest is popped first") {
  fixture f;
  REQUIRE(admin{f.members}.ensure_topic(
    {"jobs"}, {.read_queues = 3, .write_queues = 3, .type = message_type::priority}));
  for (const auto* priority : {"0", "2", "1", "2", "0", "99"}) {
    message job{{"jobs"}, priority};
    job.set(property::priority, priority);
    const auto sent = f.sender.send(job);
    REQUIRE_MESSAGE(sent, sent.message());
    CHECK(sent->queue().id.value == std::min(std::stoi(priority), 2)); // where it lies
  }
  simple_consumer consumer{f.members, billing};
  REQUIRE(consumer.subscribe("jobs"));
  std::vector<std::string> order;
  for (auto messages = receive(consumer, 1, 60s, 10s); !messages.empty();
       messages = receive(consumer, 1)) {
    order.emplace_back(messages[0].body());
    CHECK(consumer.ack(messages));
  }
  CHECK(order == std::vector<std::string>{"2", "2", "99", "1", "0", "0"});
}

TEST_CASE("message groups: they stay in order, and hold up no others") {
  fixture f;
  for (int i = 0; i < 6; ++i) {
    message order{{"orders"}, std::to_string(i)};
    order.set(property::sharding_key, "customer " + std::to_string(i % 2));
    REQUIRE(f.sender.send(order));
  }
  auto orderly = billing;
  orderly.orderly = true;
  simple_consumer consumer{f.members, orderly};
  REQUIRE(consumer.subscribe("orders"));
  for (int round = 0; round < 3; ++round) {
    std::set<std::string> bodies;
    std::vector<popped_message> all;
    while (all.size() < 2)
      for (auto& message : receive(consumer, 32, 60s, 10s)) {
        bodies.emplace(message.body());
        all.push_back(std::move(message));
      }
    CHECK(receive(consumer).empty());
    CHECK(bodies == std::set{std::to_string(2 * round), std::to_string(2 * round + 1)});
    CHECK(consumer.ack(all));
  }
}

TEST_CASE("messages_in: a response that announces more messages than it has gives those it has") {
  byte_block::bytes bytes;
  encode_draft(bytes, {.topic = "orders", .body = "one", .properties = {}});
  received_batch batch;
  batch.content.records = byte_block{std::move(bytes)};
  batch.content.deliveries = {1, 1};
  const auto messages = messages_in(batch);
  REQUIRE(messages.size() == 1);
  CHECK(messages.front().body() == "one");
}

} // namespace simple_consumer_test

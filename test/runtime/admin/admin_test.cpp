#include <atomic>
#include <condition_variable>
#include <doctest/doctest.h>
#include <future>
#include <mutex>

#include "runtime/admin/admin.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/client/push_consumer.hpp"
#include "runtime/node/node.hpp"

namespace admin_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

struct fixture {
  client_config settings() const {
    client_config config;
    config.namesrv_addr = {server.name_server_address()};
    return config;
  }
  std::vector<std::int64_t> send(int count, const std::string& key, const std::string& topic) {
    std::vector<std::int64_t> offsets;
    for (int i = 0; i < count; ++i) {
      message m{{topic}, "body " + std::to_string(i), {}, 0};
      m.set(property::keys, "all " + key + std::to_string(i));
      auto stored = sender.send(m, message_queue{{topic}, {"broker-a"}, {0}});
      REQUIRE_MESSAGE(stored, stored.message());
      last = *stored;
      offsets.push_back(stored->queue_offset());
    }
    return offsets;
  }
  topic_config orders(std::int32_t queues = 4) const {
    topic_config topic;
    topic.topic = {"orders"};
    topic.read_queues = topic.write_queues = queues;
    return topic;
  }

  node server{embedded_node_config()};
  client members{settings()};
  admin cluster{members};
  producer sender{members, {.producer_group = "tests"}};
  send_result last;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "admin: topics are created, changed, listed and deleted") {
  auto created = cluster.create_topic(orders(2));
  REQUIRE_MESSAGE(created, created.message());
  CHECK(created->routed);
  CHECK(created->brokers.at({"broker-a"}).read_queues == 2);
  CHECK(cluster.route({"orders"})->queues.front().write_queues == 2);
  CHECK(*cluster.topics() == std::vector<topic_name>{{"orders"}});
  CHECK(cluster.topic_summaries("ord*")->size() == 1);
  CHECK(cluster.topic_summaries("bill*")->empty());
  CHECK(cluster.topics(true)->size() > 1);

  auto changed = cluster.update_topic({"orders"}, {.write_queues = 1, .perm = permission::read});
  REQUIRE_MESSAGE(changed, changed.message());
  const auto& now = changed->brokers.at({"broker-a"});
  CHECK(now.read_queues == 2); // it was not to be changed
  CHECK(now.write_queues == 1);
  CHECK(now.perm == permission::read);
  CHECK(cluster.route({"orders"})->queues.front().perm == permission::read);

  auto deleted = cluster.delete_topic({"orders"});
  REQUIRE_MESSAGE(deleted, deleted.message());
  CHECK(deleted->brokers.size() == 1);
  CHECK(cluster.topics()->empty());
  CHECK(cluster.route({"orders"}).code() == errc::topic_not_exist);
}

TEST_CASE_FIXTURE(fixture, "admin: what a broker refuses comes with its name and address") {
  REQUIRE(cluster.create_topic(orders()));
  auto twice = cluster.create_topic(orders());
  CHECK(twice.code() == errc::topic_exist_already);
  CHECK(twice.message().find("broker broker-a at " + server.broker_address()) != std::string::npos);
  topic_config nameless = orders();
  nameless.topic = {"no name"};
  CHECK(cluster.create_topic(nameless).code() == errc::invalid_parameter);
  CHECK(cluster.update_topic({"nowhere"}, {.order = true}).code() == errc::topic_not_exist);
  CHECK(cluster.delete_topic({"nowhere"}).code() == errc::topic_not_exist);
  CHECK(cluster.topic_queues({"nowhere"}).code() == errc::topic_not_exist);
  auto elsewhere = cluster.delete_topic({"orders"}, {.broker = "broker-z"});
  CHECK(elsewhere.code() == errc::broker_not_exist);
  CHECK(elsewhere.message().find("broker-z") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "admin: a master that lacks a topic is passed over") {
  auto second = embedded_node_config();
  second.name_server.reset();
  second.broker->broker_name = "broker-b";
  second.broker->namesrv_addr = {server.name_server_address()};
  node other{second};
  REQUIRE(cluster.create_topic(orders(), {.broker = "broker-b"}));
  auto changed = cluster.update_topic({"orders"}, {.read_queues = 8});
  REQUIRE_MESSAGE(changed, changed.message());
  CHECK(changed->brokers.size() == 1);
  CHECK(changed->brokers.at({"broker-b"}).read_queues == 8);
  auto deleted = cluster.delete_topic({"orders"});
  REQUIRE_MESSAGE(deleted, deleted.message());
  CHECK(deleted->brokers.count({"broker-b"}) == 1);
}

TEST_CASE_FIXTURE(fixture, "admin: a name server that knows no broker yet is passed over") {
  REQUIRE(cluster.create_topic(orders()));
  auto alone = embedded_node_config();
  alone.broker.reset();
  node fresh{alone};
  auto both = settings();
  both.namesrv_addr.push_back(fresh.name_server_address());
  for (int i = 0; i < 12; ++i) { // each client chooses its name server at random
    admin tool{client{both}};
    const auto brokers = tool.brokers();
    REQUIRE_MESSAGE(brokers, brokers.message());
    CHECK(brokers->size() == 1);
    CHECK(*tool.topics() == std::vector<topic_name>{{"orders"}});
    CHECK(tool.route({"orders"}));
    CHECK(tool.route({"nowhere"}).code() == errc::topic_not_exist);
  }
}

TEST_CASE_FIXTURE(fixture, "admin: a topic can be ensured again and again") {
  const auto outcome = [&](const topic_alteration& wanted) {
    const auto ensured = cluster.ensure_topic({"orders"}, wanted);
    REQUIRE_MESSAGE(ensured, ensured.message());
    CHECK(ensured->is_complete()
          == (ensured->brokers.begin()->second.outcome != topic_outcome::differs));
    return ensured->brokers.at({"broker-a"}).outcome;
  };
  CHECK(outcome({.read_queues = 2, .write_queues = 2}) == topic_outcome::created);
  CHECK(outcome({.read_queues = 2, .write_queues = 2}) == topic_outcome::was_there);
  CHECK(outcome({}) == topic_outcome::was_there); // nothing else is wanted
  CHECK(outcome({.read_queues = 8}) == topic_outcome::differs);
  CHECK(cluster.route({"orders"})->queues.front().read_queues == 2);
}

TEST_CASE_FIXTURE(fixture, "admin: queues that go are read until their messages are consumed") {
  REQUIRE(cluster.create_topic(orders(2)));
  send(3, "key-", "orders"); // to queue 0
  REQUIRE(sender.send(message{{"orders"}, "last"}, message_queue{{"orders"}, {"broker-a"}, {1}}));
  const topic_alteration one{.read_queues = 1, .write_queues = 1};
  auto changed = cluster.update_topic({"orders"}, one);
  REQUIRE_MESSAGE(changed, changed.message());
  CHECK_FALSE(changed->is_complete); // senders may still be on their way
  CHECK(changed->brokers.at({"broker-a"}).write_queues == 1);
  CHECK(changed->brokers.at({"broker-a"}).read_queues == 2);
  changed = cluster.update_topic({"orders"}, one);
  CHECK_FALSE(changed->is_complete);
  CHECK(changed->unread == std::vector{unread_messages{{{"orders"}, {"broker-a"}, {1}}, 1}});

  push_consumer reader{members, {.consumer_group = "billing", .from = consume_from::first_offset}};
  REQUIRE(reader.subscribe("orders"));
  std::promise<void> all_heard;
  std::atomic<int> left{4};
  reader.on_message([&](auto) {
    if (--left == 0) all_heard.set_value();
    return consume_status::success;
  });
  REQUIRE(reader.start());
  all_heard.get_future().get();
  reader.close(); // commits
  changed = cluster.update_topic({"orders"}, one);
  REQUIRE_MESSAGE(changed, changed.message());
  CHECK(changed->is_complete);
  CHECK(cluster.route({"orders"})->queues.front().read_queues == 1);
}

TEST_CASE_FIXTURE(fixture, "admin: unread messages can be given up with their queues") {
  REQUIRE(cluster.create_topic(orders(2)));
  REQUIRE(sender.send(message{{"orders"}, "last"}, message_queue{{"orders"}, {"broker-a"}, {1}}));
  CHECK(cluster.update_topic({"orders"}, {.read_queues = 1}).code() == errc::invalid_parameter);
  const auto changed = cluster.update_topic({"orders"}, {.read_queues = 1, .write_queues = 1}, {},
                                            unread_policy::give_up);
  REQUIRE_MESSAGE(changed, changed.message());
  CHECK(changed->is_complete);
  CHECK(changed->brokers.at({"broker-a"}).read_queues == 1);
}

TEST_CASE_FIXTURE(fixture, "admin: messages are found by time alone, the oldest first") {
  REQUIRE(cluster.create_topic(orders(2)));
  send(3, "key-", "orders");
  REQUIRE(sender.send(message{{"orders"}, "last"}, message_queue{{"orders"}, {"broker-a"}, {1}}));
  const auto all = cluster.messages_between({"orders"}, 0);
  REQUIRE_MESSAGE(all, all.message());
  REQUIRE(all->size() == 4);
  CHECK(all->front().body() == "body 0");
  CHECK(cluster.messages_between({"orders"}, 0, INT64_MAX, 2)->size() == 2);
  const auto end = all->back().store_timestamp();
  CHECK(cluster.messages_between({"orders"}, 0, end)->size() == 4);
  CHECK(cluster.messages_between({"orders"}, end + 1)->empty());
  CHECK(cluster.messages_between({"orders"}, 0, all->front().store_timestamp() - 1)->empty());
}

TEST_CASE_FIXTURE(fixture, "admin: messages are found by id, key, time and offset") {
  REQUIRE(cluster.create_topic(orders()));
  const auto offsets = send(5, "key-", "orders");
  CHECK(cluster.view_message(last.offset_msg_id())->body() == "body 4");
  CHECK(cluster.view_message(last.msg_id())->body() == "body 4");
  CHECK(cluster.view_message(last.msg_id(), {"orders"})->queue_offset() == offsets.back());
  CHECK(cluster.view_message("nothing").code() == errc::message_not_found);

  auto found = cluster.query_messages({"orders"}, "key-2");
  REQUIRE(found);
  REQUIRE(found->size() == 1);
  CHECK(found->front().body() == "body 2");
  CHECK(cluster.query_messages({"orders"}, "all")->size() == 5);
  CHECK(cluster.query_messages({"orders"}, "key")->empty());
  const auto later = found->front().store_timestamp() + 60'000;
  CHECK(cluster.query_messages({"orders"}, "all", 32, later)->empty());

  const message_queue first{{"orders"}, {"broker-a"}, {0}};
  auto at = cluster.messages_at(first, 3, 10);
  REQUIRE(at);
  REQUIRE(at->size() == 2);
  CHECK(at->front().body() == "body 3");
  CHECK(cluster.messages_at({{"orders"}, {}, {0}}, 0, 2)->size() == 2);
  CHECK(cluster.messages_at({{"orders"}, {"broker-a"}, {99}}, 0).code() == errc::invalid_parameter);

  std::int64_t stored = 0;
  for (const auto& [queue, bounds, perm] : *cluster.topic_queues({"orders"}))
    stored += bounds.max - bounds.min;
  CHECK(stored == 5);
}

TEST_CASE_FIXTURE(fixture, "admin: a message is found without its topic, among many topics") {
  std::vector<std::string> ids;
  for (int i = 0; i < 150; ++i) {
    auto topic = orders(1);
    topic.topic = {"topic-" + std::to_string(i)};
    REQUIRE(cluster.create_topic(topic));
    send(1, "key", topic.topic.value);
    ids.push_back(last.msg_id());
  }
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto found = cluster.view_message(ids[i]);
    REQUIRE_MESSAGE(found, found.message());
    CHECK(found->topic() == "topic-" + std::to_string(i));
  }
  const auto everywhere = cluster.view_message("all"); // too many for one answer
  REQUIRE_MESSAGE(everywhere, everywhere.message());
  CHECK(everywhere->topic() == "topic-0");
}

TEST_CASE_FIXTURE(fixture, "admin: to look at messages is no consuming, and makes no group") {
  REQUIRE(cluster.create_topic(orders()));
  send(1, "key-", "orders");
  const auto found = cluster.messages_at({{"orders"}, {"broker-a"}, {0}}, 0);
  REQUIRE_MESSAGE(found, found.message());
  CHECK(found->size() == 1);
  CHECK(cluster.settings(group_name{"nobody"}).code() == errc::group_not_exist);
  const auto groups = cluster.groups();
  REQUIRE_MESSAGE(groups, groups.message());
  CHECK(groups->unreachable.empty());
  for (const auto& summary : groups->groups)
    CHECK_FALSE(summary.consumers);
}

TEST_CASE_FIXTURE(fixture, "admin: a consumer group is described, also from within its listener") {
  REQUIRE(cluster.create_topic(orders()));
  send(3, "key-", "orders");
  std::promise<result<consumer_group>> described;
  std::once_flag once;
  push_consumer reader{members, {.consumer_group = "billing", .from = consume_from::first_offset}};
  REQUIRE(reader.subscribe("orders"));
  reader.on_message([&](auto) {
    std::call_once(once, [&] { described.set_value(cluster.describe_group({"billing"})); });
    return consume_status::success;
  });
  REQUIRE(reader.start());
  const auto group = described.get_future().get();
  REQUIRE_MESSAGE(group, group.message());
  CHECK(group->summary.members == 1);
  CHECK(group->members.begin()->first.value == reader.id());
  CHECK(group->queues.at({{"orders"}, {"broker-a"}, {0}}).max == queue_offset{3});
  CHECK(group->queues.at({{"orders"}, {"broker-a"}, {0}}).owner.value == reader.id());
  bool is_listed = false;
  const auto all = cluster.groups();
  for (const auto& summary : all->groups)
    is_listed |= summary.consumers && summary.group.value == "billing";
  CHECK(is_listed);
  CHECK(cluster.delete_group({"billing"}).code() == errc::no_permission);
  reader.close();
  const auto deleted = cluster.delete_group({"billing"});
  REQUIRE_MESSAGE(deleted, deleted.message());
  CHECK(deleted->brokers == std::vector<broker_name>{{"broker-a"}});
  CHECK(cluster.delete_group({"billing"}).code() == errc::group_not_exist);
  auto missing = cluster.describe_group({"nobody"});
  CHECK(missing.code() == errc::group_not_exist);
  CHECK(missing.message().find("nobody") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "admin: brokers tell how they are, and one that is gone does not") {
  auto found = cluster.brokers();
  REQUIRE(found);
  REQUIRE(found->size() == 1);
  CHECK(found->front().address == server.broker_address());
  auto status = cluster.status(found->front());
  REQUIRE_MESSAGE(status, status.message());
  CHECK(status->store.accepts_messages);
  CHECK(status->broker == found->front().name);
  auto gone = found->front();
  gone.address = "127.0.0.1:1";
  const auto silent = cluster.status(gone);
  CHECK_FALSE(silent);
  CHECK(silent.message().find("127.0.0.1:1") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "admin: a queue selector, which holds up the sockets, is told so") {
  result<std::vector<topic_name>> asked = failure{};
  CHECK(sender.send(message{{"orders"}, "body"}, [&](const std::vector<message_queue>& queues) {
    asked = cluster.topics();
    return queues.front();
  }));
  CHECK(asked.code() == errc::invalid_parameter);
}

TEST_CASE("admin: without a name server each call says so within its time") {
  client_config config;
  config.namesrv_addr = {"127.0.0.1:1"};
  config.mq_client_api_timeout = 200ms;
  admin cluster{client{config}};
  CHECK(cluster.brokers().code() == errc::no_name_server);
  CHECK(cluster.topics().code() == errc::no_name_server);
  CHECK(cluster.delete_topic({"orders"}).code() == errc::no_name_server);
}

} // namespace admin_test

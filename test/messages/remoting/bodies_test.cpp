#include <doctest/doctest.h>

#include "messages/admin/group_description.hpp"
#include "messages/errors.hpp"
#include "messages/lag.hpp"
#include "messages/remoting/bodies.hpp"

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("bodies: heartbeats of all clients are understood") {
  const auto java = read_heartbeat(
    R"({"clientID":"10.0.0.5@47","consumerDataSet":[{"consumeFromWhere":"CONSUME_FROM_FIRST_OFFSET",
        "groupName":"CG","messageModel":"CLUSTERING","subscriptionDataSet":[{"codeSet":[1],
        "expressionType":"SQL92","subString":"a > 1","subVersion":17,"tagsSet":[],"topic":"T"}]}],
        "producerDataSet":[{"groupName":"PG"}]})");
  REQUIRE(java);
  CHECK(java->client.value == "10.0.0.5@47");
  REQUIRE(java->consumers.size() == 1);
  CHECK(java->consumers[0].from == consume_from::first_offset);
  CHECK(java->consumers[0].subscriptions[0]
        == subscription{{"T"}, "a > 1", 17, expression_type::sql92});
  CHECK(java->producers == std::vector<group_name>{{"PG"}});
  // The C++ client writes numbers for names, text for numbers, and no empty lists.
  const auto cpp = read_heartbeat(
    R"({"clientID":"c","consumerDataSet":[{"groupName":"CG","messageModel":0,"consumeFromWhere":5,
        "subscriptionDataSet":[{"topic":"T","subString":"*","subVersion":"9"}]}]})");
  REQUIRE(cpp);
  CHECK(cpp->consumers[0].model == message_model::broadcasting);
  CHECK(cpp->consumers[0].from == consume_from::timestamp);
  CHECK(cpp->consumers[0].subscriptions[0].version == 9);
  for (const auto* wrong : {"", "[]", "{}", "{\"clientID\":"})
    CHECK_FALSE(read_heartbeat(wrong));
}

TEST_CASE("bodies: a route has the shape that all clients can read") {
  topic_route route{{"T"},
                    {{{"broker-a"}, 4, 8, 6}},
                    {{{"DefaultCluster"}, {"broker-a"}, {{0, "127.0.0.1:10911"}}}}};
  CHECK(route_body(route)
        == R"({"brokerDatas":[{"brokerAddrs":{"0":"127.0.0.1:10911"},"brokerName":"broker-a",)"
           R"("cluster":"DefaultCluster","enableActingMaster":false}],"filterServerTable":{},)"
           R"("queueDatas":[{"brokerName":"broker-a","perm":6,"readQueueNums":4,"topicSysFlag":0,)"
           R"("writeQueueNums":8}]})");
}

TEST_CASE("bodies: tables by queues have objects as names") {
  topic_stats stats{{{{0}, {{1}, {5}, 10, 20}}, {{1}, {{0}, {0}, 0, 0}}}};
  CHECK(stats_body(stats, {"T"}, {"b"})
        == R"({"offsetTable":{{"brokerName":"b","queueId":0,"topic":"T"}:)"
           R"({"lastUpdateTimestamp":20,"maxOffset":5,"minOffset":1},)"
           R"({"brokerName":"b","queueId":1,"topic":"T"}:)"
           R"({"lastUpdateTimestamp":0,"maxOffset":0,"minOffset":0}},"topicPutTps":0.0})");
  group_description group;
  group.queues = {{{{"T"}, {0}}, {}, no_offset, {3}, {0}}, {{{"other"}, {0}}, {}, {2}, {3}, {0}}};
  CHECK(progress_body(group, "T", {"b"})
        == R"({"consumeTps":0.0,"offsetTable":{{"brokerName":"b","queueId":0,"topic":"T"}:)"
           R"({"brokerOffset":3,"consumerOffset":0,"lastTimestamp":0,"pullOffset":0}}})");
}

TEST_CASE("bodies: the broker offset is the queue's end, and only pops advance the consumer's") {
  group_description group;
  auto& queue = group.queues.emplace_back(group_queue{{{"T"}, {0}}, {"puller"}, {10}, {100}, {0}});
  queue.given = {11};
  queue.excluded = 89;
  const auto shows = [&](const std::string& consumed) {
    return progress_body(group, {}, {"b"})
             .find(R"("brokerOffset":100,"consumerOffset":)" + consumed)
           != std::string::npos;
  };
  CHECK(shows("10,"));
  queue.owner = {popping_owner};
  CHECK(shows(R"(99,"lastTimestamp":0,"pullOffset":100)"));
  queue.excluded = 50;
  group.summary.subscriptions = {{{"T"}, "paid", 0}};
  CHECK(shows("10,"));
  group.summary.subscriptions[0].expression = "*";
  CHECK(shows("60,"));
}

TEST_CASE("bodies: locks and settings of groups are read") {
  const auto locks = read_locks(
    R"({"clientId":"c","consumerGroup":"g","mqSet":[{"brokerName":"b","queueId":2,"topic":"T"}]})");
  REQUIRE(locks);
  CHECK(locks->queues == std::vector<message_queue>{{{"T"}, {"b"}, {2}}});
  CHECK(locked_body(locks->queues)
        == R"({"lockOKMQSet":[{"brokerName":"b","queueId":2,"topic":"T"}]})");
  const auto group = read_group(R"({"groupName":"g","retryMaxTimes":3,"consumeEnable":false})");
  REQUIRE(group);
  CHECK(group->settings == group_settings{.consume_enable = false, .retry_times_max = 3});
  CHECK(code_of(read_group(R"({"retryMaxTimes":"many"})").error()) == errc::invalid_parameter);
}

TEST_CASE("bodies: tools change several topics and groups at once") {
  const auto groups =
    read_group_changes(R"({"groupConfigList":[{"groupName":"g"},{"groupName":"h"}]})");
  REQUIRE(groups);
  REQUIRE(groups->size() == 2);
  CHECK(groups->back().group == group_name{"h"});
  const auto topics = read_topic_changes(R"({"topicConfigList":[{"topicName":"t","readQueueNums":2,
    "writeQueueNums":3,"perm":6,"attributes":{"+message.type":"FIFO","-other":""}}]})");
  REQUIRE(topics);
  REQUIRE(topics->size() == 1);
  const auto& topic = topics->front().config;
  CHECK(topic.topic == topic_name{"t"});
  CHECK(topic.write_queues == 3);
  const attribute_changes changes{{"message.type", "FIFO"}, {"other", std::nullopt}};
  CHECK(topics->front().changes == changes);
  CHECK(*read_attribute_changes("+message.type=FIFO,-other") == changes);
  CHECK_FALSE(read_attribute_changes("+message.type"));
  CHECK_FALSE(read_attribute_changes("-message.type=FIFO"));
  CHECK_FALSE(read_topic_changes("[]"));
}

TEST_CASE("bodies: tools see where members are, and what they want") {
  group_description group;
  group.summary.group.value = "CG";
  group.summary.subscriptions = {{{"T"}, "a || b", 1}};
  group.members = {{{"java"}, {}}, {{"native"}, {{{"T"}, {2}}}}};
  const auto seen = connections_body(group, {{{"java"}, {"10.0.0.5:4711", 513}}});
  for (const auto* part : {R"("clientAddr":"10.0.0.5:4711","clientId":"java")", R"("version":513)",
                           R"("tagsSet":["a","b"])", R"("codeSet":[97,98])", R"("%RETRY%CG":{)"})
    CHECK_MESSAGE(seen.find(part) != std::string::npos, part);
  CHECK(running_body(group.members[1], {"broker-a"})
          .find(R"("mqTable":{{"brokerName":"broker-a","queueId":2,"topic":"T"}:{}})")
        != std::string::npos);
}

// A remoting session in front of a whole broker, with users.

#include <doctest/doctest.h>
#include <map>
#include <set>

#include "actors/gateway/broker_port_actor.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/base64.hpp"
#include "messages/codec/properties.hpp"
#include "messages/remoting/signature.hpp"
#include "support/virtual_cluster.hpp"

namespace broker_port_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

using header_fields = std::map<std::string_view, std::string>;

struct port_response {
  std::int32_t code = -1;
  std::map<std::string, std::string> fields;
  std::string body;
};

struct port_stage : test::virtual_cluster {
  static constexpr std::int32_t denied = 16;

  port_stage() {
    start_broker();
    create_topic("wages", 1);
    access_list rules;
    rules.users["admin"] = {.secret = "s", .is_super = true};
    rules.users["nobody"] = {.secret = "s"};
    rules.users["shop"] = {.secret = "s", .entries = {{"Topic:orders", may_publish}}};
    const auto users = std::make_shared<gateway::access_desk>();
    users->set(rules);
    session = gateway::spawn_broker_session(
      system.system(),
      {.client = connection.as<gateway::client_connection>(),
       .broker = broker(),
       .facts = {"DefaultCluster", "broker-a", 0x7F000001, 10911, 1, 2, {}, true, true},
       .clock = [] { return wall_time_ms{1'000}; },
       .keys = {1, 2, 3, 4},
       .access = gateway::access_keeper{{}, users}});
  }

  port_response call(const char* user, std::int32_t code, const header_fields& header,
                     std::string_view body = {}) {
    remoting::command_fields fields{header.begin(), header.end()};
    fields.emplace_back("AccessKey", user);
    fields.emplace_back("Signature", remoting::signature_of(fields, body, "s"));
    gateway::client_input input;
    remoting::append_request(input.frames, remoting::header_format::json,
                             static_cast<remoting::request_code>(code), 1, 0, fields, body);
    connection.forget();
    system.send(session, input);
    const auto responses = frames(true);
    REQUIRE(responses.size() == 1);
    return responses.front();
  }

  std::vector<port_response> frames(bool are_responses) const {
    std::vector<port_response> result;
    remoting::command_reader reader;
    for (const auto& output : connection.received<gateway::client_output>())
      for (std::span<const char> rest{output.frames}; !rest.empty();) {
        const auto one = *reader.read(rest);
        rest = rest.subspan(one.frame_bytes);
        if (one.is_answer() == are_responses)
          result.push_back(
            {one.code, {one.fields.begin(), one.fields.end()}, std::string{one.body}});
      }
    return result;
  }

  /// Enough for every request to be decoded; `changed` goes first.
  static header_fields complete(header_fields changed = {}) {
    const auto set = [&](std::initializer_list<std::string_view> names, const std::string& value) {
      for (const auto name : names)
        changed.emplace(name, value);
    };
    set({"topic", "b", "statsKey"}, "wages");
    set({"producerGroup", "a", "consumerGroup", "group", "groupName", "srcGroup", "destGroup"},
        "pay");
    set({"queueId", "e", "sysFlag", "f", "bornTimestamp", "g", "flag", "h", "queueOffset", "offset",
         "commitOffset", "suspendTimeoutMillis", "beginTimestamp", "timestamp", "delayLevel",
         "pollTime", "tranStateTableOffset"},
        "0");
    set({"maxMsgNums", "maxNum", "endTimestamp", "readQueueNums", "writeQueueNums", "perm",
         "invisibleTime", "key", "clientID", "clientId", "index", "count"},
        "6");
    set({"commitOrRollback"}, "8");
    set({"statsName"}, "TOPIC_PUT_NUMS");
    set({"extraInfo"}, "0 1 1 1");
    set({"recallHandle"}, base64_url("v1 wages broker-a 1 key"));
    return changed;
  }

  /// Of the first message, which follows the log's metadata.
  std::string position() {
    const auto pulled = call("admin", 11, complete({{"sysFlag", "4"}, {"subscription", "*"}}));
    const byte_block::bytes bytes{pulled.body.begin(), pulled.body.end()};
    return std::to_string(check_record(bytes, body_check::crc).record.position.value);
  }

  std::int64_t stored() {
    return system.ask<queue_bounds>(broker(), get_queue_bounds{{"wages"}, {0}})->max.value;
  }

  test::probe connection = system.spawn_probe();
  gateway::client_session session;
};

} // namespace

TEST_CASE_FIXTURE(port_stage, "broker_port: no request code serves a user without permissions") {
  send("wages", 0, "secret");
  const auto* body = R"({"clientID":"c","clientId":"c","consumerGroup":"pay","groupName":"pay",
    "topic":"wages","consumerDataSet":[{"groupName":"pay"}],"mqSet":[],
    "subscriptionData":{"topic":"wages","subString":"*"},"acks":[{"c":"pay","t":"wages","b":"AQ=="}],
    "topicConfigList":[{"topicName":"wages"}],"groupConfigList":[{"groupName":"pay"}]})";
  constexpr std::int32_t unsupported = 3;
  std::map<std::int32_t, std::set<std::int32_t>> by_response;
  const auto header = complete({{"queueId", "-1"}, {"offset", position()}});
  for (const std::int32_t first : {0, 3'000, 200'000})
    for (auto code = first; code < first + 500; ++code)
      by_response[call("nobody", code, header, body).code].insert(code);
  CHECK(by_response[denied].size() >= 69);
  by_response.erase(denied);
  by_response.erase(unsupported);
  // A decision is checked per transaction, and a filter is only parsed.
  CHECK(by_response == decltype(by_response){{0, {46}}, {1, {37}}});
  CHECK(stored() == 1);
}

TEST_CASE_FIXTURE(port_stage,
                  "broker_port: a transaction is shown to and decided by producers of its topic") {
  const auto half = complete({{"i", "UNIQ_KEY\x01k\x02TRAN_MSG\x01true\x02"},
                              {"msgId", "k"},
                              {"g", std::to_string(system.wall_now())}});
  REQUIRE(call("admin", 310, half, "undecided").code == 0);
  for (const auto* user : {"shop", "admin"}) {
    const bool is_permitted = std::string_view{user} == "admin";
    REQUIRE(call(user, 34, {}, R"({"clientID":"c","producerDataSet":[{"groupName":"pay"}]})").code
            == 0);
    system.advance(70s);
    CHECK(frames(false).empty() != is_permitted);
    call(user, 37, half);
    CHECK(stored() == (is_permitted ? 1 : 0));
  }
}

TEST_CASE_FIXTURE(port_stage,
                  "broker_port: a recall for one topic cannot reach another's message") {
  send_delayed("wages", 0, "key", "60", property::delay_seconds);
  const auto forged = base64_url("v1 orders broker-a 1 key");
  CHECK(call("shop", 370, {{"topic", "orders"}, {"recallHandle", forged}}).code != 0);
  system.advance(70s);
  CHECK(stored() == 1);
}

TEST_CASE_FIXTURE(port_stage, "broker_port: an update changes only the attributes that it names") {
  const auto after = [&](const char* changes) {
    REQUIRE(call("admin", 17, complete({{"attributes", changes}})).code == 0);
    return system.ask<topic_configs>(broker(), get_topic_configs{{"wages"}})->topics[0].attributes;
  };
  const auto fifo = after("+message.type=FIFO");
  CHECK(fifo.at("message.type") == "FIFO");
  CHECK(after("") == fifo);
  CHECK_FALSE(after("-message.type").contains("message.type"));
}

TEST_CASE_FIXTURE(port_stage, "broker_port: an attribute that would have no effect is refused") {
  for (const auto* changes : {"+no.such.key=1", "+cleanup.policy=SOMETIMES", "+reserve.time=soon"})
    CHECK_MESSAGE(call("admin", 17, complete({{"attributes", changes}})).code == 29, changes);
  CHECK(call("admin", 17, complete({{"attributes", "+cleanup.policy=DELETE,-other"}})).code == 0);
  const auto* list = R"({"topicConfigList":[{"topicName":"a","attributes":{"+no.such.key":"1"}}]})";
  CHECK(call("admin", 18, {}, list).code == 29);
}

TEST_CASE_FIXTURE(port_stage, "broker_port: a send creates the queues that its producer expects") {
  const auto queues_after = [&](const char* topic, const char* wanted, const char* queue) {
    CHECK(call("admin", 310, complete({{"b", topic}, {"d", wanted}, {"e", queue}}), "x").code == 0);
    return system.ask<topic_configs>(broker(), get_topic_configs{{topic}})->topics[0].write_queues;
  };
  CHECK(queues_after("wide", "16", "7") == 8); // as many as TBW102 has
  CHECK(queues_after("narrow", "1", "0") == 1);
  CHECK(queues_after("wages", "8", "0") == 1);
  CHECK(call("nobody", 310, complete({{"b", "other"}, {"d", "8"}}), "x").code == denied);
  CHECK_FALSE(system.ask<topic_configs>(broker(), get_topic_configs{{"other"}}));
}

TEST_CASE_FIXTURE(port_stage, "broker_port: a group without members still consumes its topics") {
  REQUIRE(call("admin", 200, {}, R"({"groupName":"pay"})").code == 0);
  CHECK(call("admin", 300, complete()).body.find("pay") == std::string::npos);
  REQUIRE(call("admin", 15, complete()).code == 0);
  CHECK(call("admin", 300, complete()).body.find("pay") != std::string::npos);
}

TEST_CASE_FIXTURE(port_stage, "broker_port: a search obeys the upper boundary in Java's spelling") {
  send_many("wages", 3, 1);
  const auto between = std::to_string(system.wall_now() + 500);
  system.advance(1s);
  send_many("wages", 3, 1);
  CHECK(call("admin", 29, complete({{"timestamp", between}, {"boundaryType", "UPPER"}}))
          .fields.at("offset")
        == "2");
}

TEST_CASE_FIXTURE(port_stage, "broker_port: a reset is planned as for the command line") {
  send_many("wages", 3, 1);
  CHECK(call("admin", 222, complete()).code != 0); // no such group
  REQUIRE(call("admin", 200, {}, R"({"groupName":"pay"})").code == 0);
  CHECK(call("admin", 222, complete({{"queueId", "9"}})).code != 0);
  CHECK(call("admin", 222, complete({{"offset", "99"}})).code != 0);
  CHECK(call("admin", 222, complete({{"offset", "3"}})).code == 0);
  CHECK(call("admin", 14, complete()).fields.at("offset") == "3");
  CHECK(call("admin", 314, complete({{"destGroup", "copy"}})).code == 0);
  CHECK(call("admin", 14, complete({{"consumerGroup", "copy"}})).fields.at("offset") == "3");
  CHECK(call("admin", 222, complete({{"offset", "-1"}})).code == 0); // to the time 0
  CHECK(call("admin", 14, complete()).fields.at("offset") == "0");
}

TEST_CASE_FIXTURE(port_stage,
                  "broker_port: a new group starts at 0 in a queue that is still empty") {
  CHECK(call("admin", 14, complete()).fields.at("offset") == "0");
}

TEST_CASE_FIXTURE(port_stage, "broker_port: a native message can be traced however it is read") {
  send("wages", 0, "native");
  const auto reading = complete({{"sysFlag", "4"}, {"subscription", "*"}, {"offset", position()}});
  const auto popping = complete({{"queueId", "-1"}, {"initMode", "0"}, {"invisibleTime", "9000"}});
  for (const auto& found :
       {call("admin", 11, reading), call("admin", 33, reading), call("admin", 200'050, popping)}) {
    const byte_block::bytes bytes{found.body.begin(), found.body.end()};
    CHECK(find_property(check_record(bytes, body_check::crc).record.properties, "MSG_REGION")
          == "DefaultRegion");
  }
}

TEST_CASE("broker_port: a broker in another process gets only the wire part of a send") {
  test::deterministic_system system;
  auto broker = system.spawn_probe();
  system.spawn([&](caf::event_based_actor* self) {
    const gateway::broker_port port{self, broker.as<broker_handle>(), {}};
    local_send batch;
    batch.topic.value = "wages";
    port.request(
      gateway::principal::unrestricted(), batch, [](const send_receipt&) {},
      [](const caf::error&) {});
  });
  system.settle();
  REQUIRE(broker.last<send_batch>());
  CHECK(broker.last<send_batch>()->topic.value == "wages");
}

} // namespace broker_port_actor_test

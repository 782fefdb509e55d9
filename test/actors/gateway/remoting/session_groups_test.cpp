#include <doctest/doctest.h>
#include <list>
#include <map>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/codec/base64.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/remoting/command.hpp"
#include "support/virtual_cluster.hpp"

// Groups as remoting clients and tools see them, in virtual time. test/differential compares the
// same requests with Apache's broker.

namespace session_groups_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

using header = std::map<std::string_view, std::string>;

struct response {
  std::int32_t code = -1;
  std::map<std::string, std::string> fields;
  std::string body;

  std::string bodies() const {
    std::string all;
    const byte_block::bytes bytes{body.begin(), body.end()};
    for_each_record(bytes, [&](const record_view& record) { all += record.body; });
    return all;
  }
};

struct group_stage : test::virtual_cluster {
  struct client {
    test::probe connection;
    gateway::client_session session;
  };

  group_stage() {
    start_broker();
    create_topic("wages", 2);
    connect();
    set_group("");
  }

  client& connect() {
    auto& made = clients.emplace_back(client{system.spawn_probe(), {}});
    made.session = gateway::spawn_broker_session(
      system.system(), {.client = made.connection.as<gateway::client_connection>(),
                        .broker = broker(),
                        .facts = {"DefaultCluster", "broker-a", 0x7F000001, 10911, 1, 2},
                        .clock = system.clock(),
                        .keys = {1, 2, 3, 4}});
    return made;
  }

  void restart() {
    stop_broker();
    start_broker();
    connect();
  }

  /// Waits a second for the response.
  response call_as(client& from, std::int32_t code, header given, std::string_view body = {}) {
    given.merge(header{{"topic", "wages"},
                       {"consumerGroup", "pay"},
                       {"group", "pay"},
                       {"groupName", "pay"},
                       {"queueId", "0"},
                       {"queueOffset", "0"},
                       {"maxMsgNums", "32"},
                       {"sysFlag", "4"},
                       {"commitOffset", "0"},
                       {"suspendTimeoutMillis", "0"},
                       {"pollTime", "0"},
                       {"initMode", "0"},
                       {"invisibleTime", "60000"},
                       {"setZeroIfNotFound", "false"},
                       {"delayLevel", "0"}});
    gateway::client_input input;
    remoting::append_request(input.frames, remoting::header_format::json,
                             static_cast<remoting::request_code>(code), 1, 0,
                             {given.begin(), given.end()}, body);
    from.connection.forget();
    system.send(from.session, input);
    system.advance(1s);
    remoting::command_reader reader;
    for (const auto& output : from.connection.received<gateway::client_output>())
      for (std::span<const char> rest{output.frames}; !rest.empty();) {
        const auto one = *reader.read(rest);
        if (one.is_answer())
          return {one.code, {one.fields.begin(), one.fields.end()}, std::string{one.body}};
        rest = rest.subspan(one.frame_bytes);
      }
    return {};
  }

  response call(std::int32_t code, header given = {}, std::string_view body = {}) {
    return call_as(clients.back(), code, std::move(given), body);
  }

  void set_group(const std::string& settings) {
    REQUIRE(call(200, {}, "{" + settings + R"("groupName":"pay"})").code == 0);
  }

  void heartbeat(const std::string& id, const std::string& model = "CLUSTERING",
                 const std::string& fields = {}) {
    REQUIRE(call(34, {},
                 R"({"clientID":")" + id + R"(","consumerDataSet":[{)" + fields
                   + R"("groupName":"pay","messageModel":")" + model
                   + R"(","subscriptionDataSet":[{"topic":"wages","subString":"*"}]}]})")
              .code
            == 0);
  }

  client& join(const std::string& id, const std::string& model = "CLUSTERING") {
    auto& made = connect();
    heartbeat(id, model);
    return made;
  }

  std::list<client> clients;
};

} // namespace

TEST_CASE_FIXTURE(group_stage,
                  "session_groups: kept offsets outlive a restart, and the group does not") {
  send_many("wages", 3, 1);
  REQUIRE(call(15, {{"commitOffset", "2"}}).code == 0);
  join("c");
  REQUIRE(call(207).code == 0);
  restart();
  CHECK(call(201).body.find("pay") == std::string::npos);
  CHECK(call(14).fields["offset"] == "2");
  set_group("");
  CHECK(call(14).fields["offset"] == "2");
  REQUIRE(call(207).code == 0);
  REQUIRE(call(207, {{"cleanOffset", "true"}}).code == 0);
  set_group("");
  CHECK(call(14).code == 22);
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a retry waits as the stored policy says") {
  send("wages", 0, "a");
  set_group(
    R"("groupRetryPolicy":{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[40000]}},)");
  restart();
  CHECK(call(36, {{"offset", "0"}}).code != 0); // the log begins with metadata
  const auto pulled = call(11, {}).body;
  const auto first = check_record(byte_block::bytes{pulled.begin(), pulled.end()}).record.position;
  REQUIRE(call(36, {{"offset", std::to_string(first.value)}}).code == 0);
  system.advance(30s); // the first delay level of a retry is 10 s
  CHECK(call(11, {{"topic", "%RETRY%pay"}}).bodies().empty());
  system.advance(10s);
  CHECK(call(11, {{"topic", "%RETRY%pay"}}).bodies() == "a");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: an orderly group pops one message at a time") {
  send_many("wages", 3, 1);
  set_group(R"("consumeMessageOrderly":true,)");
  CHECK(call(200'050).bodies() == "0");
  CHECK(call(200'050).bodies().empty());
  CHECK(call(200'054).fields["hasMsg"] == "false");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a pop that waits for one queue blocks no other") {
  auto& waiting = clients.back();
  CHECK(call_as(waiting, 200'050, {{"pollTime", "20000"}}).code == -1);
  connect();
  CHECK(call(200'055).fields["pollingNum"] == "1");
  send("wages", 1, "b");
  CHECK(call(200'054, {{"queueId", "-1"}}).fields["hasMsg"] == "true");
  CHECK(call(200'050, {{"queueId", "1"}, {"pollTime", "20000"}}).bodies() == "b");
  CHECK(call(200'055).fields["pollingNum"] == "1");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a reset voids pops that only the disk remembers") {
  send_many("wages", 4, 1);
  CHECK(call(200'050).bodies() == "0123");
  restart();
  REQUIRE(call(222, {{"offset", "2"}}).code == 0);
  CHECK(call(200'050).bodies() == "23");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a commit before the heartbeat undoes no reset") {
  const std::string push = R"("consumeType":"CONSUME_PASSIVELY",)";
  send_many("wages", 6, 1);
  std::string from, to;
  SUBCASE("a replay") { from = "4", to = "1"; }
  SUBCASE("a skip") { from = "1", to = "4"; }
  REQUIRE(call(15, {{"commitOffset", from}}).code == 0);
  REQUIRE(call(222, {{"offset", to}}).code == 0);
  connect();
  for (const auto& carried : {from, std::string{"5"}})
    REQUIRE(call(15, {{"commitOffset", carried}}).code == 0);
  heartbeat("returned", "CLUSTERING", push);
  CHECK(call(11, {{"queueOffset", "5"}}).fields["nextBeginOffset"] == to);
  CHECK(call(14).fields["offset"] == to);
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a tool's commit after a reset stays") {
  send_many("wages", 6, 1);
  REQUIRE(call(222, {{"offset", "1"}}).code == 0);
  REQUIRE(call(15, {{"commitOffset", "3"}}).code == 0);
  connect();
  heartbeat("new", "CLUSTERING", R"("consumeType":"CONSUME_PASSIVELY",)");
  CHECK(call(14).fields["offset"] == "3");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a reset reaches each broadcasting member once") {
  send_many("wages", 3, 1);
  const std::array members{&join("a", "BROADCASTING"), &join("b", "BROADCASTING")};
  REQUIRE(call(222, {{"offset", "1"}}).code == 0);
  for (auto* one : members) {
    CHECK(call_as(*one, 11, {{"queueOffset", "3"}}).fields["nextBeginOffset"] == "1");
    CHECK(call_as(*one, 11, {{"queueOffset", "2"}}).bodies() == "2");
  }
}

TEST_CASE_FIXTURE(group_stage,
                  "session_groups: of two processes with one id, the first stands by") {
  send_many("wages", 3, 1);
  auto& first = join("same");
  CHECK(call_as(first, 11, {}).bodies() == "012");
  auto& second = join("same");
  CHECK(call_as(second, 11, {}).bodies() == "012");
  REQUIRE(call_as(second, 15, {{"commitOffset", "2"}}).code == 0);
  CHECK(call_as(first, 11, {}).bodies().empty());
  REQUIRE(call_as(second, 35, {{"clientID", "same"}}).code == 0);
  call_as(first, 11, {}); // it joins again
  call_as(first, 11, {});
  CHECK(call_as(first, 14, {}).fields["offset"] == "2");
  CHECK(call_as(first, 11, {{"queueOffset", "2"}}).bodies() == "2");
}

TEST_CASE_FIXTURE(group_stage, "session_groups: the consume mode decides the assignment") {
  const auto* query = R"({"clientId":"a","consumerGroup":"pay","topic":"wages"})";
  REQUIRE(call(401, {}, R"({"consumerGroup":"pay","topic":"wages","mode":"PULL"})").code == 0);
  restart();
  join("b");
  join("a");
  CHECK(
    call(400, {}, query).body
    == R"({"messageQueueAssignments":[{"messageQueue":{"brokerName":"broker-a","queueId":0,"topic":"wages"},"mode":"PULL"}]})");
  REQUIRE(call(401, {}, R"({"consumerGroup":"pay","topic":"wages","mode":"POP"})").code == 0);
  CHECK(call(400, {}, query).body.find(R"("queueId":-1)") != std::string::npos);
}

TEST_CASE_FIXTURE(group_stage, "session_groups: a delivered message says why it has waited") {
  send_delayed("wages", 0, "a", "1");
  send_delayed("wages", 1, "b", "1", property::delay_seconds);
  system.advance(5s);
  CHECK(call(11).body.find(std::string{"DELAY\x01"} + "1") != std::string::npos);
  CHECK(call(11, {{"queueId", "1"}}).body.find("TIMER_DELAY_SEC") != std::string::npos);
}

TEST_CASE_FIXTURE(group_stage,
                  "session_groups: a track omits the groups that have not got the message") {
  send_many("wages", 2, 1);
  const auto pulled = call(11, {{"consumerGroup", "audit"}}).body;
  std::vector<std::string> positions;
  const byte_block::bytes records{pulled.begin(), pulled.end()};
  for_each_record(records, [&](const record_view& one) {
    positions.push_back(std::to_string(one.position.value));
  });
  REQUIRE(positions.size() == 2);
  REQUIRE(system.await<offsets_committed>(broker(),
                                          reset_offsets{{"pay"}, {{{{"wages"}, {0}}, {1}}}}, 5s));
  const auto names_group = [&] { return call(300).body.find("pay") != std::string::npos; };
  REQUIRE(call(33, {{"offset", positions[0]}}).code == 0);
  CHECK_FALSE(names_group());
  CHECK(names_group()); // this is no longer about the message
  REQUIRE(call(33, {{"offset", positions[1]}}).code == 0);
  CHECK(names_group());
}

} // namespace session_groups_test

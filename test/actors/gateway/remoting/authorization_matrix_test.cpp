// Every request of the remoting protocol, at a broker and at a name server, from every kind of
// client. A request without a row fails the test; a native one must then concern the cluster.

#include <doctest/doctest.h>
#include <map>
#include <set>

#include "actors/gateway/remoting/authorization_rows.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/remoting/name_server_session_actor.hpp"
#include "actors/gateway/remoting/native_operations.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/security/access_replicas.hpp"
#include "actors/support/log.hpp"
#include "messages/codec/base64.hpp"
#include "messages/remoting/access_bodies.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/signature.hpp"
#include "messages/requests/request_rows.hpp"
#include "messages/sites.hpp"
#include "messages/wire/all_messages.hpp"
#include "messages/wire/message_registry.hpp"
#include "messages/wire/protocol_version.hpp"
#include "support/virtual_cluster.hpp"

namespace authorization_matrix_test {

using namespace cafmq;

namespace {

access_entry on_topic(std::uint8_t action) { return {"Topic:wages", action}; }
access_entry on_group(std::uint8_t action) { return {"Group:pay", action}; }
access_entry on_cluster(std::uint8_t action) { return {"Cluster:shop", action}; }
permissions consuming() { return {on_topic(may_subscribe), on_group(may_subscribe)}; }

/// Where each broker of this test has the message "private".
log_position first_message() {
  static const auto position = [] {
    test::virtual_cluster cluster;
    cluster.start_broker();
    cluster.create_topic("wages", 1);
    cluster.send("wages", 0, "private");
    pull_messages pull;
    pull.group.value = tools_group;
    pull.topic.value = "wages";
    pull.count_max = 1;
    const auto pulled = cluster.system.ask<pulled_messages>(cluster.broker(), pull);
    return check_record(pulled->records.span()).record.position;
  }();
  return position;
}

/// Enough for every request to be decoded.
header usual_fields() {
  header result;
  const auto set = [&](std::initializer_list<std::string_view> names, const std::string& value) {
    for (const auto name : names)
      result.emplace(name, value);
  };
  set({"topic", "b", "statsKey", "key"}, "wages");
  set({"producerGroup", "a", "consumerGroup", "group", "groupName", "srcGroup", "destGroup"},
      "pay");
  set({"queueId", "e", "sysFlag", "f", "bornTimestamp", "g", "flag", "h", "queueOffset",
       "commitOffset", "suspendTimeoutMillis", "beginTimestamp", "timestamp", "delayLevel",
       "pollTime", "tranStateTableOffset"},
      "0");
  set({"maxMsgNums", "maxNum", "endTimestamp", "readQueueNums", "writeQueueNums", "perm",
       "invisibleTime", "clientID", "clientId", "index", "count"},
      "6");
  set({"offset"}, std::to_string(first_message().value));
  set({"commitOrRollback"}, "8");
  set({"brokerName"}, "broker-a");
  set({"statsName"}, "TOPIC_PUT_NUMS");
  set({"extraInfo"}, "0 1 1 1");
  set({"recallHandle"}, base64_url("v1 wages broker-a 1 key"));
  return result;
}

std::vector<row> remoting_rows() {
  const std::string body = R"({"clientID":"c","clientId":"c","consumerGroup":"pay",
    "groupName":"pay","topic":"wages","mqSet":[{"topic":"wages","queueId":0}],
    "consumerDataSet":[{"groupName":"pay","subscriptionDataSet":[{"topic":"wages","subString":"*"}]}],
    "subscriptionData":{"topic":"wages","subString":"*"},"acks":[{"c":"pay","t":"wages","b":"AQ=="}],
    "topicConfigList":[{"topicName":"wages"}],"groupConfigList":[{"groupName":"pay"}]})";
  std::vector<row> rows;
  const auto add = [&](std::initializer_list<std::int32_t> codes, const permissions& needs,
                       const header& fields = {}) {
    for (const auto code : codes)
      rows.push_back({code, needs, fields, body});
  };
  add({10, 310, 320, 324, 325, 370, 30'002}, {on_topic(may_publish)});
  add({11, 361, 15, 34, 36, 41, 42, 400, 200'051, 200'053, 200'151}, consuming());
  add({200'050, 200'054, 200'055}, consuming(), {{"queueId", "-1"}});
  add({321}, {on_topic(may_subscribe), {"Group:TOOLS_CONSUMER", may_subscribe}});
  add({35}, {on_group(may_subscribe)});
  add({14}, {on_topic(may_get), on_group(may_get)});
  add({12, 29, 30, 31, 32, 33, 202, 351}, {on_topic(may_get)});
  add({38, 203, 208, 314}, {on_group(may_get)}); // 314 then resets each topic that it finds, as 222
  add({17, 18, 513}, {on_topic(may_create)});
  add({215}, {on_topic(may_delete)});
  add({200, 225}, {on_group(may_create)});
  add({207}, {on_group(may_delete)});
  add({222}, {on_topic(may_get), on_group(may_update)});
  add({21, 26, 28, 201, 300, 303, 305, 315, 317, 343, 345, 352, 402, 907, 1'007},
      {on_cluster(may_get)});
  add({307}, {on_cluster(may_update), on_group(may_get)}); // the group: for a native client
  add({204, 306, 309, 316, 328, 329, 401}, {on_cluster(may_update)});
  add({3'001, 3'002, 3'003, 3'004, 3'005, 3'006, 3'007, 3'008, 3'009, 3'010},
      {on_cluster(may_update)});
  // 25 is never executed, 37 is checked for each transaction, and 46 only parses a filter.
  add({25}, {on_cluster(may_update)});
  add({37, 46}, {});
  return rows;
}

template <class Request>
row native(const Request& request, permissions needs) {
  return {30'001,
          std::move(needs),
          {{"type", std::string{remoting::native_type<Request>}},
           {"protocol", std::to_string(protocol_version)}},
          remoting::encode_native(request)};
}

const topic_name wages{"wages"};
const group_name pay{"pay"};
const local_queue first_queue{wages, {0}};

row row_of(const pop_messages&) { return native(pop_messages{pay, {"c"}, wages}, consuming()); }
row row_of(const settle_popped&) {
  return native(settle_popped{pay, {{first_queue, {}, 0, {0}}}}, consuming());
}
row row_of(join_consumer_group x) {
  x.group = pay;
  x.client = {"c"};
  x.subscriptions = {{wages}};
  x.sharing.strategy = popping_strategy;
  return native(x, consuming());
}
row row_of(const leave_consumer_group&) {
  return native(leave_consumer_group{pay, {"c"}}, {on_group(may_subscribe)});
}
row row_of(const return_messages&) {
  draft message;
  message.topic = "other"; // only its position counts
  byte_block::bytes bytes;
  encode_draft(bytes, message);
  for (std::size_t i = 0; i < 8; ++i) // the big-endian log position
    bytes[35 - i] = static_cast<std::uint8_t>(first_message().value >> (8 * i));
  return native(return_messages{pay, byte_block{bytes}}, consuming());
}
row row_of(const end_transactions& x) { return native(x, {}); }
row row_of(const recall_message&) {
  return native(recall_message{"later"}, {on_topic(may_publish)});
}
row row_of(const list_scheduled&) { return native(list_scheduled{wages}, {on_topic(may_get)}); }
row row_of(const view_message&) {
  return native(view_message{first_message()}, {on_topic(may_get)});
}
row row_of(const query_messages&) {
  return native(query_messages{wages, "k"}, {on_topic(may_get)});
}
row row_of(const get_topic_configs&) {
  return native(get_topic_configs{wages}, {on_topic(may_get)});
}
row row_of(const get_topic_stats&) { return native(get_topic_stats{wages}, {on_topic(may_get)}); }
row row_of(update_topic x) {
  x.config.topic = wages;
  return native(x, {on_topic(may_update)});
}
row row_of(const delete_topic&) { return native(delete_topic{wages}, {on_topic(may_delete)}); }
row row_of(const get_group_config&) { return native(get_group_config{pay}, {on_group(may_get)}); }
row row_of(const get_dead_letters&) { return native(get_dead_letters{pay}, {on_group(may_get)}); }
row row_of(const settle_dead_letters&) {
  return native(settle_dead_letters{pay, {}}, {on_group(may_subscribe)});
}
row row_of(const get_message_progress&) {
  return native(get_message_progress{pay, {first_queue, {}}}, {on_group(may_get)});
}
row row_of(const describe_lanes&) { return native(describe_lanes{pay}, {on_group(may_get)}); }
row row_of(const describe_group&) { return native(describe_group{pay}, {on_group(may_get)}); }
row row_of(const update_group&) { return native(update_group{pay, 3}, {on_group(may_update)}); }
row row_of(const delete_group&) { return native(delete_group{pay}, {on_group(may_delete)}); }
row row_of(const reset_offsets&) {
  return native(reset_offsets{pay, {{first_queue, {}}}}, {on_topic(may_get), on_group(may_update)});
}
row row_of(const record_deletion&) {
  return native(record_deletion{{{"gone"}, pay, {}, 1}}, {on_group(may_delete)});
}
row row_of(const get_lag&) { return native(get_lag{pay}, {on_group(may_get)}); }
row row_of(const remove_group_topic&) {
  return native(remove_group_topic{pay, wages}, {on_topic(may_get), on_group(may_update)});
}
template <class Request>
row row_of(const Request& x) {
  return native(x, {on_cluster(administrative_change<Request> ? may_update : may_get)});
}
row row_of(const access_request&) {
  return native(access_request{3'005}, {on_cluster(may_update)});
}
row lane_row() {
  return native(
    update_group{.group = {"canary"}, .attributes = {{lane_parent_attribute, pay.value}}},
    {on_group(may_update), {"Group:canary", may_update}});
}

std::vector<row> native_rows() {
  std::vector<row> rows{lane_row(),
                        native(recall_message{"later", wages}, {on_topic(may_publish)})};
  for (const auto& one : request_rows())
    gateway::serve_native_operation<request_receiver::broker>(
      all_requests{}, one.name, [&](auto kind) {
        using request = typename decltype(kind)::type;
        rows.push_back(row_of(request{}));
        rows.back().is_for_super_users = request_traits<request>::needs_super_user;
      });
  return rows;
}

struct reply {
  std::int32_t code = 0;
  std::string remark;
  std::string body;

  /// Brokers use the same code for other reasons, such as a group that has members.
  bool is_refusal() const {
    for (const auto* reason :
         {"names no user", "authentication failed", "is disabled", " lacks ", "only trusted peers"})
      if (code == 16 && remark.find(reason) != std::string::npos) return true;
    return false;
  }
};

struct remoting_client {
  test::deterministic_system& system;
  test::probe connection = system.spawn_probe();
  gateway::client_session session{};

  reply call(const std::string& user, const row& what,
             const std::function<void()>& meanwhile = {}) {
    auto all = what.fields;
    all.merge(usual_fields());
    remoting::command_fields fields{all.begin(), all.end()};
    if (!user.empty()) {
      fields.emplace_back("AccessKey", user);
      fields.emplace_back("Signature", remoting::signature_of(fields, what.body, "s"));
    }
    gateway::client_input input;
    remoting::append_request(input.frames, remoting::header_format::json,
                             static_cast<remoting::request_code>(what.code), 1, 0, fields,
                             what.body);
    connection.forget();
    system.send(session, input);
    if (meanwhile) meanwhile();
    remoting::command_reader reader;
    for (const auto& output : connection.received<gateway::client_output>())
      for (std::span<const char> rest{output.frames}; !rest.empty();) {
        const auto one = *reader.read(rest);
        if (one.is_answer()) return {one.code, std::string{one.remark}, std::string{one.body}};
        rest = rest.subspan(one.frame_bytes);
      }
    FAIL("no response to request ", what.code);
    return {};
  }

  void check_all_users(const row& what) {
    const auto name = std::to_string(what.code) + " "
                      + (what.fields.contains("type") ? what.fields.at("type") : "");
    std::map<std::string, bool> refused{{"", true},
                                        {"unknown", true},
                                        {"wrong-secret", true},
                                        {"disabled", true},
                                        {"unprivileged", !what.needs.empty()}};
    for (std::size_t i = 0; i < what.needs.size(); ++i)
      refused["without-" + std::to_string(i)] = true;
    for (const auto& one : refused)
      CHECK_MESSAGE(call(one.first, what).is_refusal() == one.second, name, " as ", one.first);
    for (const std::string user : {"permitted", "super"}) {
      const auto got = call(user, what);
      const bool is_refused = what.is_for_super_users && user != "super";
      CHECK_MESSAGE(got.is_refusal() == is_refused, name, " as ", user, ": ", got.remark);
    }
  }
};

struct broker_with_users : test::virtual_cluster {
  explicit broker_with_users(const std::optional<access_list>& rules, bool is_trusted = true) {
    start_broker();
    create_topic("wages", 1);
    send("wages", 0, "private");
    send_delayed("wages", 0, "later", "60", property::delay_seconds);
    std::optional<gateway::access_keeper> access;
    if (rules) {
      desk->set(*rules);
      access = {{}, desk};
    }
    client.session = gateway::spawn_broker_session(
      system.system(),
      {.client = client.connection.as<gateway::client_connection>(),
       .broker = broker(),
       .facts = {"shop", "broker-a", 0x7F000001, 10911, 0, 2, "fd00::7", is_trusted},
       .clock = system.clock(),
       .keys = {1, 2, 3, 4},
       .access = access});
  }

  std::shared_ptr<gateway::access_desk> desk = std::make_shared<gateway::access_desk>();
  remoting_client client{system};
};

struct name_server_with_users : test::access_replicas {
  explicit name_server_with_users(const permissions& needs, bool is_trusted = true) {
    replicas[1].disk = remoting::access_file(users_for(needs));
    start(1);
    client.session = gateway::spawn_name_server_session(
      system.system(), {client.connection.as<gateway::client_connection>(),
                        name_server,
                        nullptr,
                        {0x0A000007, 2, is_trusted}});
  }

  remoting_client client{system};
};

std::vector<row> name_server_changes() {
  return {{205, {on_cluster(may_update)}},
          {327, {on_cluster(may_update)}},
          {216, {on_topic(may_delete)}},
          {102, {on_topic(may_delete)}},
          {102, {on_cluster(may_update)}, {{"namespace", "other"}}},
          {100, {on_cluster(may_update)}},
          native(unregister_broker{{"shop"}, {"gone"}, 0, "x"}, {on_cluster(may_update)})};
}

} // namespace

TEST_CASE("authorization: each light queue that a message names, and the origins of retries") {
  first_message();
  for (const auto& one : std::vector<row>{
         {10,
          {on_topic(may_publish), {"Topic:%LMQ%a", may_publish}, {"Topic:%LMQ%b", may_publish}},
          {{"properties", "INNER_MULTI_DISPATCH\1%LMQ%a,%LMQ%b\2"}},
          "body"},
         {11, {{"Topic:%LMQ%a", may_subscribe}, on_group(may_subscribe)}, {{"topic", "%LMQ%a"}}}})
    broker_with_users{users_for(one.needs)}.client.check_all_users(one);
  broker_with_users stage{users_for(consuming())};
  for (const auto* topic : {"", "%RETRY%pay"})
    CHECK(stage.client.call("permitted", native(list_scheduled{{topic}}, {})).is_refusal());
}

TEST_CASE("authorization: each request of a broker, from each kind of client") {
  first_message(); // before another cluster exists
  auto rows = remoting_rows();
  std::ranges::move(native_rows(), std::back_inserter(rows));
  std::set<std::int32_t> without_row;
  for (const auto code : gateway::served_request_codes())
    without_row.insert(static_cast<std::int32_t>(code));
  for (const auto& one : rows) {
    without_row.erase(one.code);
    broker_with_users{users_for(one.needs)}.client.check_all_users(one);
  }
  for (const auto code : without_row)
    FAIL_CHECK("request ", code, " has no row");
}

TEST_CASE("authorization: each request of a name server, from each kind of client") {
  std::set<std::int32_t> known{101, 105, 106, 206, 219, 224, 304, 901}; // they only read
  known.insert({104, 322, 904}); // they concern only the brokers of their own connection
  for (const std::int32_t code : {103, 217}) { // a trusted peer needs no user for these
    known.insert(code);
    name_server_with_users{{on_cluster(may_update)}, false}.client.check_all_users(
      {code, {on_cluster(may_update)}});
  }
  for (const auto& one : name_server_changes()) {
    known.insert(one.code);
    name_server_with_users{one.needs}.client.check_all_users(one);
  }
  name_server_with_users stage{{}};
  for (const std::int32_t first : {0, 1'000, 2'000, 3'000})
    for (auto code = first; code < first + (first == 0 ? 1'000 : 20); ++code)
      if (!known.contains(code))
        CHECK_MESSAGE(stage.client.call("", {code, {}}).code == 3, "request ", code, " has no row");
}

TEST_CASE("authorization: a name server changes nothing that no broker has checked") {
  name_server_with_users stage{{}};
  stage.replicas.at(1).fails = true;
  CHECK(stage.client.call("super", {205, {}}).code == 14);
}

TEST_CASE("authorization: without users, only trusted peers administer") {
  for (const bool is_trusted : {true, false}) {
    name_server_with_users names{{}, is_trusted};
    names.replicas.at(1).has_users = false;
    for (const auto& one : name_server_changes())
      CHECK_MESSAGE(names.client.call("", one).is_refusal() != is_trusted, one.code);
    broker_with_users broker{std::nullopt, is_trusted};
    for (const std::int32_t code : {10, 11, 15, 21})
      CHECK_FALSE_MESSAGE(broker.client.call("", {code, {}}).is_refusal(), code);
    for (const std::int32_t code : {17, 222, 207, 215})
      CHECK_MESSAGE(broker.client.call("", {code, {}}).is_refusal() != is_trusted, code);
  }
}

TEST_CASE("authorization: with authentication alone, each user and no stranger is served") {
  auto rules = users_for({});
  rules.applies_policies = false;
  broker_with_users stage{rules};
  CHECK(stage.client.call("", {215, {}}).is_refusal());
  CHECK(stage.client.call("unprivileged", {215, {}}).code == 0);
}

TEST_CASE("authorization: only a super user forces a master or moves a site") {
  first_message();
  for (const auto& one : {native(force_master{}, {}), native(move_site{}, {})}) {
    for (const bool has_policies : {true, false}) {
      auto rules = users_for({{"*", may_all}});
      rules.applies_policies = has_policies;
      broker_with_users stage{rules};
      CHECK(stage.client.call("permitted", one).is_refusal());
      CHECK_FALSE(stage.client.call("super", one).is_refusal());
    }
    broker_with_users untrusted{std::nullopt, false};
    CHECK(untrusted.client.call("", one).is_refusal());
  }
}

TEST_CASE("authorization: a native request reaches neither replication nor unreadable messages") {
  broker_with_users stage{users_for({on_topic(may_subscribe)})};
  auto& client = stage.client;
  CHECK(client.call("super", native(copy_metadata{}, {})).code == 3);
  for (const auto& [name, with] : wire::all_structs())
    if (find_request_row(name) == nullptr)
      CHECK(client
              .call("super",
                    {30'001,
                     {},
                     {{"type", std::string{name}}, {"protocol", std::to_string(protocol_version)}}})
              .code
            == 3);
  CHECK(client.call("super", native(access_request{30'101}, {})).code != 0);
  const auto found_by = [&](const char* user) {
    const auto body = client.call(user, native(query_messages{{}, "later"}, {})).body;
    return remoting::decode_native<found_messages>(body)->count;
  };
  CHECK(found_by("super") == 1);
  CHECK(found_by("without-0") == 0); // it may read the topic in which the message waits
}

TEST_CASE("authorization: a pull or pop that waits gives a revoked user nothing") {
  first_message();
  pop_messages pop{pay, {"c"}, wages};
  pop.suspend = std::chrono::seconds{20};
  const std::vector<row> requests{
    {11, {}, {{"queueOffset", "1"}, {"sysFlag", "6"}, {"suspendTimeoutMillis", "20000"}}},
    {200'050, {}, {{"pollTime", "20000"}, {"invisibleTime", "60000"}}},
    native(pop, {})};
  for (const auto& waits : requests)
    for (const std::string change : {"none", "delete", "disable", "password", "policy"}) {
      INFO(waits.code, " ", change);
      auto rules = users_for(consuming());
      broker_with_users stage{rules};
      const auto pop_now = native(pop_messages{pay, {"other"}, wages}, {});
      if (waits.code != 11) stage.client.call("super", pop_now);
      auto& user = rules.users.at("permitted");
      user.is_enabled = change != "disable";
      if (change == "password") user.secret = "new";
      if (change == "policy") user.entries.pop_back();
      if (change == "delete") rules.users.erase("permitted");
      const auto got = stage.client.call("permitted", waits, [&] {
        stage.desk->set(rules);
        stage.send("wages", 0, "afterwards");
        stage.system.advance(std::chrono::seconds{1});
      });
      CHECK(got.is_refusal() == (change != "none"));
      CHECK((got.body.find("afterwards") != std::string::npos) == (change == "none"));
      if (waits.code != 11 && change != "none")
        CHECK(remoting::decode_native<popped_messages>(stage.client.call("super", pop_now).body)
                ->deliveries
              == std::vector{1});
    }
}

TEST_CASE("authorization: an id that other topics use, too, is recalled in the user's topic") {
  first_message();
  broker_with_users stage{users_for({{"Topic:own", may_publish}})};
  stage.create_topic("own", 1);
  stage.send_delayed("own", 0, "later", "60", property::delay_seconds);
  const auto got = stage.client.call("permitted", native(recall_message{"later"}, {}));
  REQUIRE_MESSAGE(got.code == 0, got.remark);
  CHECK(remoting::decode_native<message_recalled>(got.body)->topic.value == "own");
}

TEST_CASE("audit: refusals and changes are logged with user, address and action") {
  broker_with_users stage{users_for({})};
  stage.system.advance(audit::refusal_limit::period * 2);
  audit::report_omitted(stage.system.now() + audit::refusal_limit::period * 1'000);
  std::vector<std::string> lines;
  log::set_sink([&](const log::line& line) {
    if (line.event == "admin-change" || line.event == "access-refused")
      lines.push_back(line.sentence);
  });
  for (const auto* user : {"guesser", "guesser", "unprivileged", "super"})
    stage.client.call(user, {215, {}});
  log::set_sink(nullptr);
  REQUIRE(lines.size() == 3);
  CHECK(lines[0].starts_with("refused a request of user guesser at [fd00::7]:2: authentication"));
  CHECK(lines[1].ends_with("lacks the DELETE permission on Topic:wages"));
  CHECK(lines[2] == "user super at [fd00::7]:2: delete topic wages: done");
}

} // namespace authorization_matrix_test

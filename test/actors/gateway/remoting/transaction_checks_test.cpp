#include <doctest/doctest.h>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/security/user_store.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/remoting/signature.hpp"
#include "support/virtual_cluster.hpp"

namespace transaction_checks_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

/// A broker with users, each of which has a remoting producer in the group of all transactions.
struct stage : test::virtual_cluster {
  struct producer {
    test::probe connection;
    gateway::client_session session;
  };

  stage() {
    start_broker();
    for (const auto* topic : {"orders", "wages"})
      create_topic(topic, 1);
    allow("shop", "Topic:orders");
    allow("payroll", "Topic:wages");
    allow("stranger", "Topic:other");
  }

  void allow(const std::string& user, const std::string& resource) {
    rules.users[user] = {.secret = "s", .entries = {{resource, may_publish}}};
    users->set(rules);
  }

  void connect(const std::string& user) {
    auto& made = producers.emplace(user, producer{system.spawn_probe(), {}}).first->second;
    made.session = gateway::spawn_broker_session(
      system.system(), {.client = made.connection.as<gateway::client_connection>(),
                        .broker = broker(),
                        .facts = {"shop", "broker-a", 0x7F000001, 10911, 1, 2},
                        .clock = system.clock(),
                        .keys = {1, 2, 3, 4},
                        .access = gateway::access_keeper{{}, users}});
  }

  void pass_with_heartbeats(std::chrono::seconds time) {
    for (; time > 0s; time -= 10s) {
      for (const auto& [user, one] : producers) {
        const auto body =
          R"({"clientID":")" + user + R"(","producerDataSet":[{"groupName":"producers"}]})";
        remoting::command_fields fields{{"AccessKey", user}};
        fields.emplace_back("Signature", remoting::signature_of(fields, body, "s"));
        gateway::client_input input;
        remoting::append_request(input.frames, remoting::header_format::json,
                                 remoting::request_code{34}, 1, 0, fields, body);
        system.send(one.session, input);
      }
      system.advance(10s);
    }
  }

  /// The topic of each check since the last call.
  std::vector<std::string> checks_of(const std::string& user) {
    std::vector<std::string> topics;
    auto& connection = producers.at(user).connection;
    remoting::command_reader reader;
    for (const auto& output : connection.received<gateway::client_output>())
      for (std::span<const char> rest{output.frames}; !rest.empty();) {
        const auto one = *reader.read(rest);
        if (!one.is_answer()) topics.emplace_back(*one.find("topic"));
        rest = rest.subspan(one.frame_bytes);
      }
    connection.forget();
    return topics;
  }

  std::int64_t open() {
    return system.ask<broker_status>(broker(), get_broker_status{})->transactions;
  }

  access_list rules;
  std::shared_ptr<gateway::access_desk> users = std::make_shared<gateway::access_desk>();
  std::map<std::string, producer> producers;
};

using topics = std::vector<std::string>;

} // namespace

TEST_CASE_FIXTURE(stage, "X3: each check goes to a producer that may decide it") {
  for (const auto* user : {"shop", "payroll", "stranger"})
    connect(user);
  send_half("orders", 0, "a");
  send_half("wages", 0, "b");
  pass_with_heartbeats(20min);
  CHECK(checks_of("shop") == topics(15, "orders"));
  CHECK(checks_of("payroll") == topics(15, "wages"));
  CHECK(checks_of("stranger").empty());
}

TEST_CASE_FIXTURE(stage, "X3: a producer without the permission uses up no check") {
  connect("stranger");
  send_half("orders", 0, "a");
  pass_with_heartbeats(20min);
  CHECK(open() == 1);
  allow("stranger", "Topic:orders");
  pass_with_heartbeats(20min);
  CHECK(checks_of("stranger") == topics(15, "orders"));
  CHECK(open() == 0);
}

} // namespace transaction_checks_test

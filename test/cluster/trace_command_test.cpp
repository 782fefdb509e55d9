// What has become of a message, with real processes.

#include <algorithm>
#include <doctest/doctest.h>
#include <string>

#include "support/cluster.hpp"

namespace trace_command_test {

using cafmq::test::cluster;

namespace {

/// What the command says that somebody has done, or how far a group is.
std::string said(const std::vector<nlohmann::json>& life, const std::string& who) {
  std::string text;
  for (const auto& line : life) {
    if (line.contains("group") && line.at("group") == who) text += line.at("state");
    if (line.contains("who") && std::string{line.at("who")}.starts_with(who + " at "))
      text += std::string{line.at("what")}.substr(0, 12) + "; ";
  }
  return text;
}

} // namespace

TEST_CASE("message trace: who has sent and consumed a message, and who has not") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  const auto traced = [](std::vector<std::string> command) {
    command.insert(command.end(), {"--set", "enableTrace=true"});
    return command;
  };
  const auto sent =
    nodes.ask(traced({"produce", "orders", "--count", "1", "--group", "shop", "--key", "42"}));
  const std::string id = sent.at(0).at("msgId");
  nodes.ask(traced({"consume", "orders", "--group", "billing", "--from", "first", "--count", "1"}));
  nodes.ask(traced(
    {"consume", "orders", "--group", "workers", "--from", "first", "--count", "1", "--pop"}));
  const auto failing = nodes.consumer("orders", "mail", {"--exec", "exit 65"});
  nodes.ask({"group", "set", "late"});
  nodes.ask({"group", "reset", "late", "--topic", "orders", "--to", "first"});
  std::vector<nlohmann::json> life;
  do { // traces are on their way for a moment
    life = nodes.ask({"message", "trace", id});
  } while (said(life, "mail") != "GIVEN_UP"
           || said(life, "billing").find("has consumed") == std::string::npos
           || said(life, "workers").find("has consumed") == std::string::npos);
  CHECK(said(life, "shop") == "sent it to o; ");
  CHECK(said(life, "billing") == "began to con; has consumed; CONSUMED");
  CHECK(said(life, "workers") == said(life, "billing"));
  CHECK(said(life, "late") == "WAITS");
  nodes.ask({"message", "trace", "nothing"}, 3);
}

TEST_CASE("message trace: groups whose filter or lane excludes a message have not consumed it") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  nodes.ask({"group", "set", "billing"});
  nodes.ask({"group", "lane", "create", "billing", "canary", "--filter", "TAGS = 'paid'"});
  const auto sent = nodes.ask({"produce", "orders", "--count", "1", "--tag", "paid"});
  nodes.ask({"produce", "orders", "--count", "1", "--tag", "refund"});
  for (const auto* group : {"billing", "canary"})
    nodes.ask({"consume", "orders", "--group", group, "--count", "1"});
  nodes.ask({"consume", "orders", "--group", "refunds", "--tags", "refund", "--count", "1"});
  nodes.ask({"group", "set", "moved"});
  nodes.ask({"group", "reset", "moved", "--topic", "orders", "--to", "last"});
  const auto life = nodes.ask({"message", "trace", sent.at(0).at("msgId")});
  CHECK(said(life, "moved") == "SKIPPED");
  CHECK(said(life, "canary") == "CONSUMED");
  CHECK(said(life, "billing") == "OTHER_LANE");
  CHECK(said(life, "refunds") == "FILTERED");
}

TEST_CASE("message trace: a closed lane is named, and does not consume what a handover passes") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  nodes.ask({"group", "set", "billing"});
  nodes.ask({"group", "lane", "create", "billing", "canary", "--percent", "100"});
  const auto produce = [&](const char* tag) -> std::string {
    return nodes.ask({"produce", "orders", "--count", "1", "--tag", tag}).at(0).at("msgId");
  };
  const auto consumed = produce("paid");
  nodes.ask({"consume", "orders", "--group", "canary", "--count", "1"});
  const auto unwanted = produce("refund");
  const auto handed_over = produce("paid");
  nodes.ask({"group", "lane", "close", "billing", "canary"});
  nodes.ask({"consume", "orders", "--group", "billing", "--tags", "paid", "--count", "1"});
  CHECK(said(nodes.ask({"message", "trace", consumed}), "canary") == "CONSUMED");
  CHECK(said(nodes.ask({"message", "trace", unwanted}), "canary") == "PASSED");
  CHECK(said(nodes.ask({"message", "trace", handed_over}), "canary") == "OTHER_LANE");
}

} // namespace trace_command_test

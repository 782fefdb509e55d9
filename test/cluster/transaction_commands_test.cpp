// Transactions with real processes: what operators see, and what survives a broker's death.

#include <doctest/doctest.h>
#include <set>
#include <string>

#include "support/cluster.hpp"

using cafmq::test::cluster;

TEST_CASE(
  "X3, X6 transactions: open and parked ones outlive their broker, and operators end them") {
  cluster nodes;
  const cluster::options impatient{"transactionTimeOut=100", "transactionCheckInterval=100",
                                   "transactionCheckMax=1"};
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders"});
  const auto send = [&](const std::string& end, const std::string& count) {
    return nodes.ask({"produce", "orders", "--count", count, "--size", "10", "--group", "shop",
                      "--transaction", end});
  };
  CHECK(send("commit", "2").at(0).at("status") == "COMMITTED");
  CHECK(send("rollback", "1").at(0).at("status") == "ROLLED_BACK");
  const auto left = send("unknown", "3");
  REQUIRE(left.size() == 3);
  nodes.kill("broker-a");
  nodes.start_broker("broker-a", impatient);
  std::set<std::string> open;
  for (const auto& one : nodes.ask({"transaction", "list"})) {
    open.insert(one.at("msgId"));
    CHECK(one.at("producerGroup") == "shop");
  }
  CHECK(open.size() == 3);
  const auto id = [&](std::size_t i) { return left[i].at("msgId").get<std::string>(); };
  CHECK(nodes.ask({"transaction", "show", id(0)}).at(0).at("topic") == "orders");
  CHECK(nodes.ask({"transaction", "resolve", id(0), "commit"}).at(0).at("state") == "COMMITTED");
  CHECK(nodes.ask({"transaction", "resolve", id(1), "rollback"}).at(0).at("state")
        == "ROLLED_BACK");
  nodes.ask({"transaction", "resolve", "nothing", "commit"}, 3);

  // A producer that has no answer: after one question the last one is parked.
  auto shop = nodes.producer(
    "orders", {"--group", "shop", "--transaction", "unknown", "--rate", "1", "--count", "100"});
  while (nodes.ask({"transaction", "list", "--parked"}).empty()) {
  }
  shop.kill();
  CHECK(nodes.ask({"transaction", "list", "--parked"}).at(0).at("msgId") == id(2));
  nodes.kill("broker-a");
  nodes.start_broker("broker-a");
  for (int i = 0; i < 2; ++i) // it is delivered once
    CHECK(nodes.ask({"transaction", "resolve", id(2), "commit"}).at(0).at("state") == "COMMITTED");
  CHECK(nodes.ask({"message", "find", "orders", "--begin", "0"}).size() == 4);
  for (const auto& one : nodes.ask({"transaction", "list", "--parked"}))
    CHECK(one.at("msgId") != id(2));
  CHECK(nodes.ask({"transaction", "resolve", id(2), "rollback"}, 1).at(0).at("state")
        == "COMMITTED");
}

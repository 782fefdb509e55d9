// What an operator sees of a group when things go wrong.

#include <doctest/doctest.h>

#include "support/cluster.hpp"

using namespace std::chrono_literals;
using cafmq::test::cluster;
using nlohmann::json;

TEST_CASE("group: a dead broker hides no lag, and a deleted group is gone everywhere") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.start_broker("broker-b");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  nodes.ask({"produce", "orders", "--count", "4"});
  // Always a native consumer, because a remoting one would add the queues of its retry topic.
  REQUIRE(nodes.consumer("orders", "billing", {"--count", "4"}).wait(60s) == 0);
  CHECK(nodes.ask({"group", "list"}).at(0).at("lag") == 0);
  CHECK(nodes.ask({"group", "show", "billing"}).at(0).at("queues").size() == 2);

  nodes.kill("broker-b");
  const auto list = nodes.ask({"group", "list"}, 1);
  CHECK(list.at(0).at("group") == "billing"); // what the other broker says
  CHECK(list.at(0).at("lagAccuracy") == "unknown");
  const auto shown = nodes.ask({"group", "show", "billing"}, 1).at(0);
  CHECK(shown.at("queues").size() == 1);
  CHECK(shown.at("unreachableBrokers") == json{"broker-b"});
  const auto deleted = nodes.ask({"group", "delete", "billing"}, 1).at(0);
  CHECK(deleted.at("deletedFrom") == json{"broker-a"});

  nodes.start_broker("broker-b");
  // It takes the deletion by itself. Groups of producers end with them.
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  while (!nodes.ask({"group", "list"}).empty())
    REQUIRE(std::chrono::steady_clock::now() < deadline);
  nodes.ask({"group", "delete", "billing"}, 3);
}

TEST_CASE("group: reset shows what it would do, replays, skips, and copies another group") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  nodes.ask({"produce", "orders", "--count", "9"});
  nodes.ask({"consume", "orders", "--group", "billing", "--from", "first", "--count", "9"});
  const auto reset = [&](std::vector<std::string> options, int exit_code = 0) {
    options.insert(options.begin(), {"group", "reset", "billing", "--topic", "orders"});
    return nodes.ask(options, exit_code);
  };
  const auto shown = reset({"--to", "first", "--dry-run"}).at(0);
  CHECK(shown.at("from") == 9);
  CHECK(shown.at("to") == 0);
  CHECK(shown.at("isDone") == false);
  CHECK(nodes.ask({"group", "list"}).at(0).at("lag") == 0);
  CHECK(reset({"--to", "4"}).at(0).at("isDone") == true);
  CHECK(nodes.ask({"consume", "orders", "--group", "billing", "--count", "5"}).size() == 5);
  reset({"--to", "first"});
  CHECK(nodes.ask({"group", "list"}).at(0).at("lag") == 9);
  nodes.ask({"group", "reset", "copy", "--topic", "orders", "--like", "billing"});
  CHECK(nodes.ask({"consume", "orders", "--group", "copy", "--count", "9"}).size() == 9);
  reset({"--to", "last"});
  CHECK(nodes.ask({"group", "show", "billing"}).at(0).at("lag") == 0);
  reset({"--to", "yesterday"}, 2);
  reset({"--to", "first", "--queue", "7"}, 1);
  nodes.ask({"group", "reset", "biling", "--topic", "orders", "--to", "first"}, 3);
}

#include <doctest/doctest.h>

#include "support/cluster.hpp"

namespace scheduled_commands_test {

TEST_CASE("scheduled messages: they are listed, found and recalled by key, on two brokers") {
  cafmq::test::cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.start_broker("broker-b");
  for (const auto* topic : {"orders", "bills"}) {
    nodes.ask({"topic", "create", topic, "--queues", "1"});
    nodes.ask({"produce", topic, "--count", "4", "--key", "k", "--delay", "2h"});
  }
  nodes.ask({"produce", "orders", "--count", "1", "--key", "other", "--delay", "1h"});
  CHECK(nodes.ask({"message", "scheduled"}).size() == 9);
  const auto first = nodes.ask({"message", "scheduled", "orders", "--count", "1"});
  REQUIRE(first.size() == 1);
  CHECK(first.at(0).at("keys") == "other");
  CHECK(nodes.ask({"message", "scheduled", "--end", first.at(0).at("due").dump()}).size() == 1);
  CHECK(nodes.ask({"message", "find", "orders", "--key", "k"}).size() == 4);
  nodes.ask({"produce", "orders", "--count", "1", "--key", "other"});
  const auto both = nodes.ask({"message", "find", "orders", "--key", "other"});
  REQUIRE(both.size() == 2);
  for (const auto& field : both.at(0).items())
    CHECK_MESSAGE(both.at(1).contains(field.key()), field.key());
  CHECK(nodes.command({"message", "recall", "--key", "k"}).exit_code == 2);
  CHECK(nodes.ask({"message", "recall", "--topic", "orders", "--key", "k"}).size() == 4);
  CHECK(nodes.command({"message", "find", "orders", "--key", "k"}).exit_code == 3);
  CHECK(
    nodes.ask({"message", "scheduled", "--key", "k", "--set", "client.protocol=ROCKETMQ"}).size()
    == 4);
  nodes.ask({"produce", "bills", "--count", "1", "--key", "k", "--delay-level", "18"});
  CHECK(nodes
          .command({"message", "recall", "--topic", "bills", "--key", "k", "--set",
                    "client.protocol=ROCKETMQ"})
          .exit_code
        == 1);
  CHECK(nodes.ask({"message", "scheduled", "bills"}).size() == 1);
}

} // namespace scheduled_commands_test

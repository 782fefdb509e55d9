// A script as a consumer, and what becomes of the messages that it cannot do.

#include <chrono>
#include <doctest/doctest.h>
#include <fstream>
#include <string>
#include <vector>

#include "support/cluster.hpp"

namespace retry_commands_test {

using cafmq::test::cluster;
using cafmq::test::lines_of;

namespace {

/// Else the group would begin again where its offsets were before.
void await_saved_offset(const cluster& nodes) {
  const auto file = nodes.store_of("broker-a") + "/config/consumerOffset.json";
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  const auto is_saved = [&] {
    for (const auto& line : lines_of(file))
      if (const auto at = line.find("orders@billing"); at != std::string::npos)
        return line.find(":4", at) != std::string::npos;
    return false;
  };
  while (!is_saved())
    REQUIRE(std::chrono::steady_clock::now() < deadline);
}

} // namespace

TEST_CASE("C7, C8 retries: a failed message outlives its broker's death, and is resent when dead") {
  cluster nodes;
  const cluster::options levels{"messageDelayLevel=1s 1s 1s 1s", "flushConsumerOffsetInterval=100"};
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a", levels);
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  std::ofstream{nodes.path("bodies")} << "good\nbad\nugly\nbetter\n";
  nodes.ask({"produce", "orders", "--file", nodes.path("bodies"), "--tag", "paid"});
  const auto seen = nodes.path("seen");
  const auto work = [&](const std::string& ends_with) {
    return "read -r line; echo \"$CAFMQ_TOPIC $CAFMQ_TAGS $CAFMQ_RETRIES $line\" >> " + seen
           + "; case $line in bad) exit " + ends_with + ";; ugly) exit 65;; esac";
  };
  // The command ends when the good ones are done; the failed one has gone back by then.
  nodes.ask({"consume", "orders", "--group", "billing", "--from", "first", "--exec", work("1"),
             "--count", "2"});
  CHECK(lines_of(seen)
        == std::vector<std::string>{"orders paid 0 good", "orders paid 0 bad", "orders paid 0 ugly",
                                    "orders paid 0 better"});
  await_saved_offset(nodes);
  nodes.kill("broker-a");
  nodes.start_broker("broker-a", levels);
  nodes.ask({"consume", "orders", "--group", "billing", "--exec", work("1"), "--idle-exit", "4",
             "--set", "maxReconsumeTimes=2"},
            3); // nothing was done
  const auto after = lines_of(seen);
  REQUIRE(after.size() == 6);
  CHECK(after[4] == "orders paid 1 bad");
  CHECK(after[5] == "orders paid 2 bad");

  CHECK(nodes.ask({"dead-letter", "list"}).at(0).at("waiting") == 2);
  const auto letters = nodes.ask({"dead-letter", "export", "billing"});
  REQUIRE(letters.size() == 2);
  CHECK(letters[0].at("body") == "ugly");
  CHECK(letters[1].at("body") == "bad");
  CHECK(letters[1].at("properties").at("RETRY_TOPIC") == "orders");
  const std::string id = letters[1].at("msgId");
  CHECK(nodes.ask({"dead-letter", "show", "billing", id}).at(0).at("reconsumeTimes") == 3);
  nodes.ask({"dead-letter", "show", "billing", "nothing"}, 3);

  CHECK(nodes.ask({"dead-letter", "resend", "billing", "--count", "1"}).at(0).at("resent") == 1);
  CHECK(nodes.ask({"dead-letter", "resend", "billing"}).at(0).at("resent") == 1);
  CHECK(nodes.ask({"dead-letter", "resend", "billing"}).at(0).at("resent") == 0);
  nodes.ask(
    {"consume", "orders", "--group", "billing", "--exec", "cat >> " + seen, "--count", "2"});
  CHECK(lines_of(seen).back() == "uglybad");
  CHECK(nodes.ask({"dead-letter", "list", "billing"}).empty());
  CHECK(nodes.ask({"dead-letter", "list", "billing", "--all"}).size() == 2);
  CHECK(nodes.text_of_log("commands").find("no consumer group") == std::string::npos);
  for (const std::string verb : {"list", "export", "resend"}) {
    nodes.ask({"dead-letter", verb, "mistyped-" + verb});
    CHECK(nodes.text_of_log("commands").find("there is no consumer group mistyped-" + verb)
          != std::string::npos);
  }
  nodes.ask({"group", "delete", "billing"});
  CHECK(nodes.ask({"dead-letter", "list"}).empty());
}

TEST_CASE("dead letters, transactions: a dead broker does not hide those of the others") {
  cluster nodes;
  nodes.start_name_server("ns");
  nodes.start_broker("broker-a");
  nodes.ask({"topic", "create", "orders", "--queues", "1"});
  nodes.ask({"produce", "orders", "--count", "1"});
  constexpr const char* give_up = "exit 65";
  nodes.ask({"consume", "orders", "--group", "billing", "--from", "first", "--exec", give_up,
             "--idle-exit", "1"},
            3); // nothing was done
  nodes.start_broker("broker-b");
  nodes.kill("broker-b");
  CHECK(nodes.ask({"dead-letter", "list"}, 1).at(0).at("waiting") == 1);
  CHECK(nodes.ask({"transaction", "list"}, 1).empty());
}

} // namespace retry_commands_test

// The commands of an operator, on real processes: with all brokers alive, with a dead one, with
// none.

#include <algorithm>
#include <doctest/doctest.h>
#include <fstream>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "support/cluster.hpp"
#include "support/places.hpp"

namespace operating_test {

using cafmq::test::cluster;
using nlohmann::json;
using namespace std::chrono_literals;

namespace {

struct two_brokers : cluster {
  two_brokers() {
    start_name_server("n1");
    start_broker("broker-a");
    start_broker("broker-b");
    ask({"topic", "create", "orders"});
  }

  /// Kills a broker, and waits until the name server has noticed.
  void lose(const std::string& name) {
    kill(name);
    const auto deadline = std::chrono::steady_clock::now() + 10s;
    const auto is_missing = [&] {
      return std::ranges::any_of(ask({"cluster", "show"}, 1), [&](const json& line) {
        return line["brokerName"] == name && line.contains("missingMs");
      });
    };
    while (!is_missing() && std::chrono::steady_clock::now() < deadline) {
    }
  }

  /// Runs a command for people and returns what it prints.
  std::string screen(const options& words, int expected_exit = 0) const {
    const auto shown = command(words);
    CHECK_MESSAGE(shown.exit_code == expected_exit, words[0], " ", words[1], ": ",
                  text_of_log("commands"));
    std::string text;
    for (const auto& line : shown.lines)
      text += line + "\n";
    return text;
  }
};

bool holds(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// The lines of broker-b.
std::vector<json> of_b(std::vector<json> lines) {
  std::erase_if(lines, [](const json& line) { return line["brokerName"] != "broker-b"; });
  return lines;
}

} // namespace

TEST_CASE_FIXTURE(two_brokers,
                  "views: a dead broker is missing in each of them, until it is back") {
  lose("broker-b");
  CHECK(holds(screen({"cluster", "show"}, 1), "missing since"));
  REQUIRE(of_b(ask({"cluster", "show"}, 1)).size() == 1);
  CHECK(of_b(ask({"cluster", "show"}, 1))[0].contains("missingMs"));

  CHECK(holds(screen({"topic", "list"}), "missing since"));
  CHECK(of_b(ask({"topic", "list", "ord*"}))[0].contains("missingMs"));
  const auto shown = screen({"topic", "show", "orders"}, 1);
  CHECK(holds(shown, "0-3"));
  CHECK(holds(shown, "not reachable: broker missing since"));
  CHECK(ask({"topic", "show", "orders"}, 1).size() == 5); // four queues, and a line for the others

  start_broker("broker-b");
  CHECK_FALSE(holds(screen({"cluster", "show"}), "missing"));
  CHECK(ask({"topic", "show", "orders"}).size() == 8);
}

TEST_CASE_FIXTURE(two_brokers, "views: with all brokers dead, no topic seems to be lost") {
  lose("broker-a");
  lose("broker-b");
  const auto listed = screen({"topic", "list"});
  CHECK(holds(listed, "orders"));
  CHECK_FALSE(holds(listed, "no topics yet"));
  CHECK(holds(screen({"topic", "show", "orders"}, 1), "not reachable"));
  CHECK(ask({"cluster", "show"}, 1).size() == 2);
  screen({"message", "find", "orders", "--key", "k"}, 3);
  CHECK(holds(text_of_log("commands"), "has been missing for"));

  ask({"cluster", "forget", "broker-b"});
  CHECK(ask({"cluster", "show"}, 1).size() == 1);
  CHECK(of_b(ask({"topic", "list"})).empty());
}

TEST_CASE_FIXTURE(two_brokers, "views: a broker that stopped cleanly is missing until forgotten") {
  CHECK(stop("broker-b") == 0);
  CHECK(ask({"cluster", "show"}, 1).size() == 2);
  ask({"cluster", "forget", "broker-b"});
  CHECK(ask({"cluster", "show"}).size() == 1);
}

TEST_CASE_FIXTURE(two_brokers,
                  "topic create: says what it did on each broker, and can be repeated") {
  CHECK(of_b(ask({"topic", "create", "orders"}))[0]["outcome"] == "unchanged");
  CHECK(of_b(ask({"topic", "create", "orders", "--queues", "8"}, 1))[0]["outcome"] == "differs");
  lose("broker-b");
  const auto partly = ask({"topic", "create", "bills"}, 1);
  REQUIRE(partly.size() == 2);
  CHECK(partly[0]["outcome"] == "created");
  CHECK(partly[1]["outcome"] == "failed");
  start_broker("broker-b");
  CHECK(ask({"topic", "create", "bills"}).size() == 2);
  ask({"topic", "create", "news", "--broker", "broker-b"});
  const auto rest = ask({"topic", "create", "news"});
  REQUIRE(rest.size() == 2);
  CHECK(rest[0]["outcome"] == "created");
  CHECK(rest[1]["outcome"] == "unchanged");
}

TEST_CASE_FIXTURE(two_brokers, "topic create: a broker that joins later has the topic, too") {
  start_broker("broker-c");
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  auto topics = ask({"topic", "list", "orders"});
  while (topics.size() < 3 && std::chrono::steady_clock::now() < deadline)
    topics = ask({"topic", "list", "orders"});
  CHECK(topics.size() == 3);
}

TEST_CASE_FIXTURE(two_brokers, "changes: a command that misses a broker fails, and it catches up") {
  lose("broker-b");
  ask({"topic", "update", "orders", "--queues", "6", "--retention", "9d"}, 1);
  ask({"group", "set", "ledger", "--retries", "3"}, 1);
  ask({"config", "set", "fileReservedTime=500"}, 1);
  ask({"config", "set", "deleteFileBatchMax=3", "--broker", "broker-a"});
  start_broker("broker-b");
  const auto value_of = [&](const char* key) {
    return of_b(ask({"config", "get", key})).at(0)["value"];
  };
  const auto has_caught_up = [&] {
    return value_of("fileReservedTime") == "500" && ask({"topic", "show", "orders"}).size() == 12;
  };
  const auto deadline = std::chrono::steady_clock::now() + 20s;
  while (!has_caught_up() && std::chrono::steady_clock::now() < deadline) {
  }
  CHECK(has_caught_up());
  CHECK(value_of("deleteFileBatchMax") != "3");
  CHECK(of_b(ask({"topic", "create", "orders"})).at(0)["retention"] == "9d");
  lose("broker-b");
  ask({"topic", "delete", "orders"}, 1);
}

TEST_CASE_FIXTURE(two_brokers, "changes: a command says how many unread messages it gives up") {
  ask({"topic", "create", "pay", "--queues", "1", "--broker", "broker-a"});
  ask({"produce", "pay", "--count", "9"});
  ask({"group", "set", "billing"});
  const auto warns = [&](const options& words, const std::string& text) {
    ask(words);
    return holds(text_of_log("commands"), text);
  };
  CHECK_FALSE(warns({"group", "reset", "billing", "--topic", "pay", "--to", "first"}, "unread"));
  CHECK_FALSE(warns({"topic", "update", "pay", "--retention", "1h"}, "unread"));
  CHECK_FALSE(warns({"topic", "update", "pay", "--retention", "default"}, "unread"));
  CHECK(warns({"group", "reset", "billing", "--topic", "pay", "--to", "2"},
              "2 unread messages will be skipped"));
  CHECK(warns({"config", "set", "fileReservedTime=0", "--dry-run"},
              "7 unread messages on broker-a are older"));
  CHECK(warns({"topic", "update", "pay", "--perm", "w"},
              "7 unread messages will be unreadable: 7 of group billing"));
  CHECK(warns({"group", "delete", "billing"}, "7 unread messages and retries will no longer wait"));
  CHECK(warns({"topic", "delete", "pay"}, "9 unread messages will be deleted"));
}

TEST_CASE_FIXTURE(two_brokers, "cluster show --watch: goes on until Ctrl-C, and ends well") {
  cafmq::test::child_process view{
    {cafmq::test::program, "cluster", "show", "--watch", "-n", name_servers()}, log_of("view")};
  CHECK(view.read_until("in/s", 20s));
  CHECK(view.read_until("in/s", 20s));
  view.signal(SIGINT);
  CHECK(view.wait(20s) == 0);
}

TEST_CASE_FIXTURE(two_brokers, "produce: Ctrl-C is no read error, and sends no part of a line") {
  const cafmq::test::temporary_directory directory;
  const auto pipe = directory / "input";
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  std::fstream input{pipe};
  input << "whole\npart" << std::flush;
  cafmq::test::child_process producer{{"/bin/sh", "-c",
                                       R"(exec "$0" produce orders --json -n "$1" <"$2")",
                                       cafmq::test::program, name_servers(), pipe},
                                      log_of("producer")};
  REQUIRE(producer.read_line(20s));
  // The system call that it blocks in, with its arguments: read(0, ...).
  const auto reads = [&] {
    std::string call;
    std::getline(std::ifstream{"/proc/" + std::to_string(producer.pid()) + "/syscall"}, call);
    return call.starts_with(std::to_string(SYS_read) + " 0x0 ");
  };
  for (const auto end = std::chrono::steady_clock::now() + 5s;
       !reads() && std::chrono::steady_clock::now() < end;) {
  }
  producer.signal(SIGINT);
  CHECK(producer.read_all(20s).empty());
  CHECK(producer.wait(20s) == 1);
  CHECK(holds(text_of_log("producer"), "stopped before all messages were sent"));
}

TEST_CASE_FIXTURE(two_brokers,
                  "topic update: fewer queues lose no message, also when it is stopped") {
  ask({"produce", "orders", "--count", "80", "--size", "10"});
  const auto start_update = [&] {
    return cafmq::test::child_process{{cafmq::test::program, "topic", "update", "orders",
                                       "--queues", "2", "--json", "-n", name_servers()},
                                      log_of("update")};
  };
  auto stopped = start_update();
  const auto deadline = std::chrono::steady_clock::now() + 20s;
  while (ask({"topic", "list", "orders"})[1]["writeQueueNums"] != 2
         && std::chrono::steady_clock::now() < deadline) {
  }
  stopped.signal(SIGINT);
  CHECK(stopped.wait(20s) == 3);
  CHECK(ask({"topic", "list", "orders"})[0]["readQueueNums"] == 4);

  auto update = start_update();
  const auto consumed =
    ask({"consume", "orders", "--group", "billing", "--from", "first", "--count", "80"});
  CHECK(consumed.size() == 80);
  CHECK(update.wait(30s) == 0);
  for (const auto& line : ask({"topic", "list", "orders"})) {
    CHECK(line["readQueueNums"] == 2);
    CHECK(line["writeQueueNums"] == 2);
  }
}

} // namespace operating_test

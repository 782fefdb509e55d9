// What a node writes about itself, and how somebody finds out what it means.

#include <doctest/doctest.h>
#include <filesystem>
#include <map>

#include "support/cluster.hpp"
#include "support/places.hpp"

namespace logging_test {

using namespace std::chrono_literals;
using nlohmann::json;

namespace {

using options = std::vector<std::string>;

options standalone(const std::string& log_file, const options& more = {}) {
  options words{cafmq::test::program,
                "standalone",
                "--set",
                "node.inMemory=true",
                "--set",
                "namesrv.listenPort=0",
                "--set",
                "broker.listenPort=0",
                "--set",
                "node.logFormat=JSON",
                "--set",
                "node.logFile=" + log_file};
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

/// {event: the last line of it}; each line is JSON.
std::map<std::string, json> events_in(const std::string& log_file) {
  std::map<std::string, json> found;
  for (const auto& text : cafmq::test::lines_of(log_file)) {
    const auto line = json::parse(text);
    for (const char* field : {"time", "level", "event", "message", "role", "node"})
      CHECK_MESSAGE(line.contains(field), text);
    found[line["event"]] = line;
  }
  return found;
}

} // namespace

TEST_CASE("logging: a JSON log has an object for each event, from the start to the end") {
  cafmq::test::temporary_directory directory;
  const auto log_file = directory / "log";
  cafmq::test::child_process node{standalone(log_file)};
  REQUIRE(node.read_until("ready", 30s));
  node.signal(SIGTERM);
  CHECK(node.wait(30s) == 0);
  const auto events = events_in(log_file);
  REQUIRE(events.contains("broker-ready"));
  const auto& ready = events.at("broker-ready");
  CHECK(ready["level"] == "info");
  CHECK(ready["role"] == "broker+namesrv");
  CHECK(ready["node"] == "broker-a/0");
  CHECK(ready["address"].get<std::string>().starts_with("127.0.0.1:"));
  CHECK(ready["time"].get<std::string>().ends_with("Z"));
  CHECK(events.contains("node-stopped"));
}

TEST_CASE("logging: SIGHUP starts a new log file after rotation, and the node keeps running") {
  cafmq::test::temporary_directory directory;
  const auto log_file = directory / "log";
  cafmq::test::child_process node{standalone(log_file)};
  REQUIRE(node.read_until("ready", 30s));
  std::filesystem::rename(log_file, directory / "log.1");
  node.signal(SIGHUP);
  node.signal(SIGTERM); // the lower number is taken first
  CHECK(node.wait(30s) == 0);
  CHECK(events_in(log_file).contains("node-stopped"));
  CHECK(events_in(directory / "log.1").contains("broker-ready"));
  CHECK_FALSE(events_in(directory / "log.1").contains("node-stopped"));
}

TEST_CASE("logging: logLevel changes while the node runs, and does not hide the audit log") {
  cafmq::test::temporary_directory directory;
  const auto log_file = directory / "log";
  cafmq::test::child_process node{standalone(log_file, {"--json"})};
  const auto ready = node.read_until("ready", 30s);
  REQUIRE(ready);
  const auto name_server = json::parse(*ready).at("nameServer").get<std::string>();
  for (const auto& words : {options{"config", "set", "logLevel=off"}, {"topic", "create", "t"}}) {
    options command{cafmq::test::program};
    command.insert(command.end(), words.begin(), words.end());
    command.insert(command.end(), {"-n", name_server});
    REQUIRE(cafmq::test::run(command, 30s).exit_code == 0);
  }
  node.signal(SIGTERM);
  CHECK(node.wait(30s) == 0);
  const auto events = events_in(log_file);
  CHECK_FALSE(events.contains("node-stopped"));
  CHECK(events.at("admin-change")["message"].get<std::string>().find("create topic t")
        != std::string::npos);
}

TEST_CASE("logging: a log that is kept says why the node did not start") {
  cafmq::test::temporary_directory directory;
  const auto log_file = directory / "log";
  const auto failed = cafmq::test::run(standalone(log_file, {"--data", "/dev/null/store"}), 30s);
  CHECK(failed.exit_code == 1);
  const auto events = events_in(log_file);
  REQUIRE(events.contains("node-not-started"));
  CHECK(events.at("node-not-started")["message"].get<std::string>().find("/dev/null")
        != std::string::npos);
}

TEST_CASE("logging: explain says what an event means, and what to do") {
  const auto explain = [](const options& words) {
    options command{cafmq::test::program, "explain"};
    command.insert(command.end(), words.begin(), words.end());
    return cafmq::test::run(command, 30s);
  };
  const auto found = explain({"transaction-parked"});
  CHECK(found.exit_code == 0);
  std::string text;
  for (const auto& line : found.lines)
    text += line + "\n";
  CHECK(text.starts_with("No producer reported the outcome of a transaction"));
  CHECK(text.find("\nTo do: decide with `cafmq transaction resolve ID commit`") != text.npos);
  CHECK(text.find("(docs/sending.md)") != text.npos);
  CHECK(text.find("###") == text.npos);
  CHECK(explain({}).lines.size() > 100);
  CHECK(explain({"transaction-parkd"}).exit_code == 3);
}

} // namespace logging_test

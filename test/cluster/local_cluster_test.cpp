// `cafmq cluster start` and `stop`: the nodes of a folder, in the background of this machine.

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "support/child_process.hpp"
#include "support/cluster.hpp"
#include "support/places.hpp"

namespace local_cluster_test {

using namespace std::chrono_literals;
using cafmq::test::free_port;
using nlohmann::json;

namespace {

/// A folder that describes a name server and two brokers.
struct folder {
  folder() {
    std::filesystem::create_directory(path());
    name_server = "127.0.0.1:" + std::to_string(free_port());
    write("ns", {{"namesrv", {{"listenPort", std::stoi(name_server.substr(10))}}}});
    for (const char* name : {"broker-a", "broker-b"})
      write(name,
            {{"broker",
              {{"brokerName", name}, {"listenPort", free_port()}, {"namesrvAddr", name_server}}},
             {"store", {{"storePathRootDir", name}, {"mappedFileSizeCommitLog", 1 << 20}}}});
  }
  ~folder() { run("stop", std::nullopt); }

  std::string path() const { return directory / "nodes"; }
  std::string data() const { return directory / "data"; }

  void write(const std::string& name, const json& content) const {
    std::ofstream{path() + "/" + name + ".json"} << content;
  }

  /// node -> result; nullopt: any exit code will do.
  std::map<std::string, std::string> run(const char* verb, std::optional<int> expected_exit) {
    const auto done = cafmq::test::run(
      {cafmq::test::program, "cluster", verb, path(), "--data", data(), "--json"}, 60s);
    if (expected_exit) CHECK(done.exit_code == *expected_exit);
    std::map<std::string, std::string> results;
    for (const auto& line : done.lines) {
      const auto node = json::parse(line);
      results[node["node"]] = node["result"];
      pids[node["node"]] = node["pid"];
    }
    return results;
  }

  cafmq::test::finished_process client(std::vector<std::string> words) const {
    words.insert(words.begin(), cafmq::test::program);
    words.insert(words.end(), {"-n", name_server});
    return cafmq::test::run(std::move(words), 30s);
  }

  cafmq::test::temporary_directory directory;
  std::string name_server;
  std::map<std::string, int> pids;
};

using results = std::map<std::string, std::string>;

} // namespace

TEST_CASE_FIXTURE(folder, "cluster start: runs what does not run, and stop ends all of it") {
  CHECK(run("start", 0)
        == results{{"ns", "started"}, {"broker-a", "started"}, {"broker-b", "started"}});
  CHECK(client({"topic", "create", "orders"}).exit_code == 0);
  CHECK(client({"produce", "orders", "--count", "8"}).exit_code == 0);
  ::kill(pids.at("broker-b"), SIGKILL);
  CHECK(run("start", 0)
        == results{{"ns", "was running"}, {"broker-a", "was running"}, {"broker-b", "started"}});
  const auto consumed =
    client({"consume", "orders", "--group", "g", "--from", "first", "--count", "8", "--json"});
  CHECK(consumed.lines.size() == 8);
  CHECK(run("stop", 0)
        == results{{"ns", "stopped"}, {"broker-a", "stopped"}, {"broker-b", "stopped"}});
  CHECK(run("stop", 3).empty());
}

TEST_CASE_FIXTURE(folder,
                  "cluster start: a faulty file starts nothing, a node that fails says why") {
  write("broker-b", {{"broker", {{"brokerNmae", "b"}}}});
  CHECK(run("start", 2).empty());
  CHECK(run("stop", 3).empty());
  std::ofstream{directory / "taken"} << "a file";
  write("broker-b", {{"broker", {{"listenPort", free_port()}, {"namesrvAddr", name_server}}},
                     {"store", {{"storePathRootDir", directory / "taken"}}}});
  CHECK(run("start", 1)
        == results{{"ns", "started"}, {"broker-a", "started"}, {"broker-b", "failed"}});
  write("broker-a", "no configuration any more");
  CHECK(run("stop", 0) == results{{"ns", "stopped"}, {"broker-a", "stopped"}});
}

TEST_CASE_FIXTURE(folder, "cluster start: it does not say how to use nodes that have failed") {
  const auto start = [&] {
    const auto done =
      cafmq::test::run({cafmq::test::program, "cluster", "start", path(), "--data", data()}, 60s);
    return json(done.lines).dump();
  };
  std::filesystem::remove_all(path());
  std::filesystem::create_directory(path());
  std::ofstream{directory / "taken"} << "a file";
  write("only", {{"broker", {{"listenPort", free_port()}, {"namesrvAddr", name_server}}},
                 {"store", {{"storePathRootDir", directory / "taken"}}}});
  const auto failed = start();
  REQUIRE(failed.find("failed") != std::string::npos);
  CHECK(failed.find("Logs:") != std::string::npos);
  CHECK(failed.find("To use it") == std::string::npos);
  CHECK(failed.find("To stop it") == std::string::npos);
  write("only", {{"namesrv", {{"listenPort", free_port()}}}});
  const auto started = start();
  CHECK(started.find("To use it") != std::string::npos);
  CHECK(started.find("To stop it") != std::string::npos);
}

TEST_CASE("cluster start: a scenario file is enough for a cluster with its topics") {
  const cafmq::test::temporary_directory directory;
  const std::string file = directory / "shop.json";
  std::ofstream{file} << R"({"brokers": {"broker-a": {"mappedFileSizeCommitLog": 1048576}},
                             "topics": {"orders": {"queues": 3}}})";
  const auto run = [&](const char* verb) {
    return cafmq::test::run(
      {cafmq::test::program, "cluster", verb, file, "--data", directory / "data", "--json"}, 60s);
  };
  const auto started = run("start");
  CHECK(started.exit_code == 0);
  REQUIRE(started.lines.size() == 3);
  const auto name_server = json::parse(started.lines[0]);
  CHECK(name_server["node"] == "name-server");
  CHECK(json::parse(started.lines[1])["node"] == "broker-a");
  CHECK(json::parse(started.lines[2]) == json{{"topic", "orders"}, {"queues", 3}, {"problem", ""}});
  const auto again = run("start"); // each node keeps its port
  CHECK(again.exit_code == 0);
  CHECK(json::parse(again.lines.at(1))["result"] == "was running");
  CHECK(json::parse(again.lines.at(0))["address"] == name_server["address"]);
  const auto topics = cafmq::test::run({cafmq::test::program, "topic", "list", "--json", "-n",
                                        name_server["address"].get<std::string>()},
                                       30s);
  REQUIRE(topics.lines.size() == 1);
  CHECK(json::parse(topics.lines[0])["readQueueNums"] == 3);
  CHECK(run("stop").exit_code == 0);
  CHECK(run("stop").exit_code == 3);
}

} // namespace local_cluster_test

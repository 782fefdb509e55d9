// The program with files of Apache RocketMQ.

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>

#include "support/cluster.hpp"
#include "support/places.hpp"

namespace migration_test {

using namespace std::chrono_literals;
using namespace cafmq::test;
namespace fs = std::filesystem;

std::string write_conf(const cluster& nodes, const std::string& lines) {
  auto file = nodes.path("broker.conf");
  std::ofstream{file} << "brokerName=broker-a\nlistenPort=0\nbindAddress=127.0.0.1\n"
                         "mappedFileSizeCommitLog=1048576\nmaxHashSlotNum=100\nmaxIndexNum=1000\n"
                      << "storePathRootDir=" << nodes.path("store") << "\n"
                      << lines;
  return file;
}

TEST_CASE("migration: a broker with a host name serves from a commit log on another disk") {
  cluster nodes;
  nodes.start_name_server("names");
  const auto file =
    write_conf(nodes, "brokerIP1=localhost\nstorePathCommitLog=" + nodes.path("disk2"));
  child_process broker{{program, "node", "--rocketmq-conf", file, "-n", nodes.name_servers()}};
  const auto ready = broker.read_until("ready", 30s).value_or("");
  REQUIRE(ready.find(" at localhost:") != std::string::npos);
  std::ofstream{nodes.path("bodies")} << "two chairs\n";
  const auto sent = nodes.ask({"produce", "orders", "--file", nodes.path("bodies")});
  REQUIRE_FALSE(sent.empty());
  const auto shown = nodes.ask({"message", "show", sent[0]["offsetMsgId"].get<std::string>()});
  REQUIRE_FALSE(shown.empty());
  CHECK(shown[0]["body"] == "two chairs");
  CHECK(fs::exists(nodes.path("disk2/00000000000000000000")));
}

TEST_CASE(
  "migration: a DLedger store is reported by check and refused by node, and stays as it is") {
  const cluster nodes;
  const auto file = write_conf(nodes, "namesrvAddr=127.0.0.1:1\nbrokerIP1=127.0.0.1");
  CHECK(run({program, "migrate", "check", file}, 30s).exit_code == 0);
  CHECK_FALSE(fs::exists(nodes.path("store")));
  fs::create_directories(nodes.path("store/dledger-n0/data"));
  for (const auto& path : {file, nodes.path("store")}) {
    const auto checked = run({program, "migrate", "check", path, "--json"}, 30s);
    CHECK(checked.exit_code == 1);
    REQUIRE(checked.lines.size() >= 2);
    CHECK(checked.lines[checked.lines.size() - 2].find("DLedger") != std::string::npos);
  }
  CHECK(run({program, "node", "--rocketmq-conf", file}, 30s).exit_code == 2);
  CHECK(run({program, "standalone", "--data", nodes.path("store")}, 30s).exit_code == 2);
  CHECK(std::distance(fs::directory_iterator{nodes.path("store")}, {}) == 1);
}

} // namespace migration_test

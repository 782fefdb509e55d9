#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "support/child_process.hpp"
#include "support/cluster.hpp"
#include "support/places.hpp"

namespace rolling_restart_test {

using namespace std::chrono_literals;
using nlohmann::json;

TEST_CASE("rolling restart: it waits until a name server lists its brokers again") {
  const cafmq::test::temporary_directory directory;
  const auto port = cafmq::test::free_port();
  const auto name_server = "127.0.0.1:" + std::to_string(port);
  // Each node has a folder of its own, so that the name server can restart alone.
  const auto write = [&](const std::string& node, const json& config) {
    std::filesystem::create_directory(directory / node);
    std::ofstream{directory / (node + "/node.json")} << config;
  };
  write("names", {{"namesrv", {{"listenPort", port}}}});
  write("broker",
        {{"broker", {{"listenPort", cafmq::test::free_port()}, {"namesrvAddr", name_server}}}});
  const auto exit_code = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {cafmq::test::program, "cluster"});
    return cafmq::test::run(std::move(words), 120s, directory / "errors").exit_code;
  };
  const auto succeeds = [&](const std::string& verb, const std::string& node) {
    return exit_code({verb, directory / node, "--data", directory / (node + "-data")}) == 0;
  };
  CHECK(succeeds("start", "names"));
  CHECK(succeeds("start", "broker"));
  for (int round = 0; round < 3; ++round) {
    CHECK(succeeds("restart", "names"));
    CHECK(exit_code({"show", "-n", name_server}) == 0);
  }
  CHECK(succeeds("stop", "broker"));
  CHECK(succeeds("stop", "names"));
}

} // namespace rolling_restart_test

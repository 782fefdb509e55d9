#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "support/child_process.hpp"
#include "support/cluster.hpp"
#include "support/places.hpp"

namespace cluster_start_test {

using namespace std::chrono_literals;
using cafmq::test::free_port;
using nlohmann::json;

TEST_CASE("cluster start: it warns when a master has no slave in sync") {
  for (const bool can_follow : {true, false}) {
    CAPTURE(can_follow);
    const cafmq::test::temporary_directory directory;
    const auto names = free_port();
    const auto controller = free_port();
    const auto address = [](int port) { return "127.0.0.1:" + std::to_string(port); };
    std::filesystem::create_directory(directory / "nodes");
    std::ofstream{directory / "nodes/names.json"}
      << json{{"namesrv", {{"listenPort", names}}},
              {"controller",
               {{"listenPort", controller},
                {"controllerId", 1},
                {"controllerPeers", {address(controller)}},
                {"controllerStorePath", "controller"}}}};
    for (const int id : {1, 2}) {
      const auto name = "broker-" + std::to_string(id);
      // A slave follows only a master with its own segment size.
      const int segment_bytes = (can_follow ? 1 : id) * 16 * 1024 * 1024;
      std::ofstream{directory / ("nodes/" + name + ".json")} << json{
        {"broker",
         {{"brokerId", id},
          {"brokerIP1", "127.0.0.1"},
          {"listenPort", free_port()},
          {"namesrvAddr", address(names)},
          {"controllerAddr", address(controller)}}},
        {"store", {{"storePathRootDir", name}, {"mappedFileSizeCommitLog", segment_bytes}}}};
    }
    const auto succeeds = [&](const std::string& verb) {
      return cafmq::test::run({cafmq::test::program, "cluster", verb, directory / "nodes", "--data",
                               directory / "data"},
                              120s, directory / verb)
               .exit_code
             == 0;
    };
    CHECK(succeeds("start"));
    std::ifstream log{directory / "start"};
    const std::string errors{std::istreambuf_iterator<char>{log}, {}};
    CAPTURE(errors);
    CHECK((errors.find("cannot fail over yet: no slave is in sync") == std::string::npos)
          == can_follow);
    CHECK(succeeds("stop"));
  }
}

} // namespace cluster_start_test

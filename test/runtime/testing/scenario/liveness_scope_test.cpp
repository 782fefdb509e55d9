#include <doctest/doctest.h>

#include "runtime/testing/scenario/liveness_scope.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::scenario::liveness_scope_test {

std::string errors_of(const std::string& steps, const std::string& controllers = "3") {
  return to_lines(read_story(R"({"strict": true, "pauseAtMost": "5s", "controllers": )"
                               + controllers + R"(,
    "nameServers": ["n1", "n2", "n3"], "topics": {"orders": {}},
    "brokers": {"a": {"brokerRole": "SYNC_MASTER", "minInSyncReplicas": 2},
      "b": {"slaveOf": "a"}, "c": {"slaveOf": "a"}},
    "clients": {"shop": {"sends": "orders"}}, "steps": [)"
                               + steps + "]}",
                             "f")
                    .faults);
}

bool is_refused(const std::string& steps, const std::string& words) {
  return errors_of(steps).find(words) != std::string::npos;
}

TEST_CASE("liveness scope: a machine is a replica, a name server and a controller") {
  CHECK(errors_of(R"({"at": "1s", "kill": ["b", "n2", "controller-2"]})") == "");
  CHECK(is_refused(R"({"at": "1s", "kill": ["b", "controller-1"]})", "a second machine"));
  CHECK(errors_of("", "1").find("three controllers") != std::string::npos);
}

TEST_CASE("liveness scope: the next machine may fail when the first is repaired") {
  const std::string stall = R"({"at": "1s", "stallDisk": "a", "by": "1h"}, )";
  const std::string clock = R"({"at": "2s", "moveClock": "c", "by": "1d"})";
  CHECK(is_refused(stall + clock, "a second machine"));
  CHECK(errors_of(stall + R"({"at": "2s", "stallDisk": "a", "by": "0s"}, )" + clock) == "");
}

TEST_CASE("liveness scope: faulty links must have one machine in common") {
  const std::string two = R"({"at": "1s", "cut": ["a", "b"]}, {"at": "1s", "cut": ["c", "n2"]})";
  CHECK(errors_of(two) == "");
  CHECK(is_refused(two + R"(, {"at": "1s", "cut": ["a", "c"]})", "a second machine"));
}

TEST_CASE("liveness scope: a client loses a replica only together with the controllers") {
  const std::string client = R"({"at": "1s", "cut": ["shop", "a"]})";
  CHECK(is_refused(client, "leaves a client cut"));
  CHECK(errors_of(R"({"at": "1s", "cut": ["a", "controller-2"]},
    {"at": "1s", "cut": ["a", "controller-3"]}, )"
                  + client)
        == "");
  CHECK(is_refused(R"({"at": "1s", "kill": "shop"})", "names a client"));
}

} // namespace cafmq::scenario::liveness_scope_test

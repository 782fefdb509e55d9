#include <doctest/doctest.h>

#include "runtime/console/command_run.hpp"

using cafmq::web::refusal_of;

TEST_CASE("command_run: the pages change the cluster, and nothing else of the machine") {
  CHECK(refusal_of({"topic", "create", "orders", "--queues", "8"}).empty());
  CHECK(refusal_of({"produce", "orders", "--key", "-n5"}).size() > 0); // looks like another cluster
  CHECK(refusal_of({"produce", "orders", "--tag", "a"}).empty());
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{},
        {"node"},
        {"standalone"},
        {"topic"},
        {"topic", "list"},
        {"consume", "orders", "--exec", "rm"},
        {"cluster", "stop"},
        {"store", "mend"},
        {"produce", "orders", "--file", "/etc/passwd"},
        {"produce", "orders", "--file=/etc/passwd"},
        {"topic", "delete", "orders", "--config", "x"},
        {"topic", "delete", "orders", "-nother:9876"},
        {"topic", "delete", "orders", "--name-server=other:9876"}})
    CHECK_FALSE(refusal_of(command).empty());
}

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/remoting/controller_bodies.hpp"

namespace controller_bodies_test {

using namespace cafmq;
using namespace cafmq::remoting;
using nlohmann::json;

TEST_CASE("controller_bodies: only a flat list of names is read") {
  CHECK(*read_broker_names(R"(["a","b"])") == std::vector<std::string>{"a", "b"});
  for (const auto* wrong : {"", "[", "{}", "[1]", R"([["a"]])", R"("[")"})
    CHECK_FALSE(read_broker_names(wrong));
  CHECK_FALSE(read_broker_names("[\"" + std::string(300'000, 'a') + "\"]"));
}

TEST_CASE("controller_bodies: replicas are listed by whether they are in sync") {
  const replica_listing listing{
    {{{{"a"}, 7, 2, "two:1", {2}, 3}, {{1, "one:1", false}, {2, "two:1", true}}}}};
  const auto table = json::parse(sync_state_body(listing, {"a", "b"})).at("replicasInfoTable");
  REQUIRE(table.size() == 1);
  CHECK(table["a"]["masterEpoch"] == 7);
  CHECK(table["a"]["inSyncReplicas"].at(0)["brokerAddress"] == "two:1");
  CHECK(table["a"]["notInSyncReplicas"].at(0)["alive"] == false);
}

TEST_CASE("controller_bodies: an epoch ends where the next begins, and a leader must be known") {
  const auto epochs = json::parse(epochs_body("c", "a", 1, {{}, {90}, {{1, {0}}, {4, {50}}}}));
  CHECK(epochs["epochList"].at(0)["endOffset"] == 50);
  CHECK(epochs["epochList"].at(1)["endOffset"] == 90);
  const controller_set set{0, {{1, "one:1"}, {2, "two:1"}}};
  CHECK_FALSE(metadata_fields({1, 0, 5, {}, {}}, set));
  CHECK(metadata_fields({1, 2, 5, {}, {}}, set)->at(2).second == "two:1");
}

} // namespace controller_bodies_test

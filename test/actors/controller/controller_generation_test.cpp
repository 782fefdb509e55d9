#include <doctest/doctest.h>

#include "actors/controller/controller_generation.hpp"
#include "actors/controller/raft/raft_codec.hpp"

namespace controller_generation_test {

using namespace cafmq;
using texts = std::vector<std::string>;

controller_generation present() {
  return {3, {{1, "a:1"}, {2, "b:1"}, {7, "c:1"}}, {0, 0, UINT64_MAX}, 2, {"ta\0ble", 6}};
}
controller_set member(std::int64_t id) { return {3, present().members, id}; }
controller_set waiting(std::int64_t id) { return {0, {}, id, 55}; }

TEST_CASE("controller_generation: it is read as it was written, and other bytes are refused") {
  const auto bytes = write_generation(present());
  CHECK(read_generation(bytes) == present());
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(read_generation(bytes.substr(0, size)));
  CHECK_FALSE(read_generation(bytes + "x"));
  CHECK_FALSE(read_generation(write_generation({})));
  CHECK_FALSE(read_generation(write_letter(roll_call{1})));
  auto countless = bytes;
  countless.replace(16, 8, 8, '\xFF'); // the number of members
  CHECK_FALSE(read_generation(countless));
}

TEST_CASE("controller_generation: members have places from 1 on, whatever their ids are") {
  CHECK(present().place_of(1) == 1);
  CHECK(present().place_of(7) == 3);
  CHECK(present().place_of(3) == 0);
  CHECK(present().addresses() == texts{"a:1", "b:1", "c:1"});
  CHECK(present().journal_name() == "journal-3");
}

TEST_CASE("controller_generation: the configured set keeps the journal of earlier releases") {
  controller_config config;
  CHECK(configured_generation(config).members.size() == 1);
  config.controller_peers = {"a:1", "b:1", "c:1"};
  const auto configured = configured_generation(config);
  CHECK(configured.addresses() == config.controller_peers);
  CHECK(configured.place_of(3) == 3);
  CHECK(configured.journal_name() == "journal");
  CHECK(read_generation(write_generation(configured)) == configured);
  config.joins = true;
  CHECK(configured_generation(config).members.empty());
}

TEST_CASE("plan_generation: members keep their ids, and only new ones have a nonce") {
  controller_generation next;
  CHECK(
    plan_generation(present(), 7, {"d:1", "a:1", "c:1"}, {waiting(4), member(1), member(7)}, next)
      .empty());
  CHECK(next == controller_generation{4, {{4, "d:1"}, {1, "a:1"}, {7, "c:1"}}, {55, 0, 0}, 7});
}

TEST_CASE("plan_generation: without the leader a present member leads first, else a new one") {
  controller_generation next;
  REQUIRE(plan_generation(present(), 1, {"d:1", "b:1"}, {waiting(4), member(2)}, next).empty());
  CHECK(next.first_leader == 2);
  REQUIRE(plan_generation(present(), 1, {"e:1", "d:1"}, {waiting(5), waiting(4)}, next).empty());
  CHECK(next.first_leader == 5);
}

TEST_CASE("plan_generation: a repeated id and a controller of another set are refused by address") {
  const auto refusal = [](const controller_set& second) {
    controller_generation next;
    return plan_generation(present(), 1, {"a:1", "d:1"}, {member(1), second}, next);
  };
  for (const auto& twin : {waiting(1), member(1)})
    CHECK(refusal(twin).starts_with("controller 1 at d:1 has the same id as another controller"));
  for (const auto& stranger :
       {controller_set{3, {{2, "d:1"}}, 2}, controller_set{2, present().members, 2}, member(4)})
    CHECK(refusal(stranger).find("at d:1 belongs to another set") != std::string::npos);
}

} // namespace controller_generation_test

#include <doctest/doctest.h>

#include "actors/security/access_replicas.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/security/shared_rules.hpp"

namespace access_keeper_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;
using names = std::set<std::string>;

namespace {

constexpr std::int32_t create = 3'001, update = 3'002, erase = 3'003;
constexpr const char* password = R"({"password":"p"})";

struct two_replicas : test::access_replicas {
  two_replicas() {
    in_sync = {1, 2};
    start(1);
    start(2);
  }
};

} // namespace

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a change is on every disk when it is reported") {
  REQUIRE(change(1, create, "anna", password).code == 0);
  CHECK(logins(2) == names{"admin:first", "anna:p"});
  CHECK(replicas.at(1).disk == replicas.at(2).disk);
  REQUIRE(change(2, erase, "anna").code == 0);
  CHECK(logins(1) == names{"admin:first"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a change waits for the leases of every broker") {
  const auto duration_of = [&](const std::string& user) {
    const auto begin = system.clock()();
    REQUIRE(change(1, create, user, password).code == 0);
    return std::chrono::milliseconds{system.clock()() - begin};
  };
  CHECK(duration_of("anna") < gateway::rules_lease / 2);
  for (const int id : {1, 2}) {
    REQUIRE(system.ask<access_rules>(replicas.at(id).keeper.handle, get_access_rules{}));
    CHECK(duration_of("user" + std::to_string(id)) >= gateway::rules_lease);
  }
  CHECK(duration_of("berta") < gateway::rules_lease / 2);
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a tool may create a user at each broker in turn") {
  REQUIRE(change(1, create, "anna", password).code == 0);
  CHECK(change(2, create, "anna", password).code == 0);
  CHECK(change(2, create, "anna", R"({"password":"other"})").code == 16);
  CHECK(change(1, create, "anna", password).code == 16);
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a returning and a new broker start up to date") {
  REQUIRE(change(1, create, "gone", password).code == 0);
  kill(2);
  in_sync = {1};
  REQUIRE(change(1, erase, "gone").code == 0);
  REQUIRE(change(1, update, "admin", password).code == 0);
  for (const int id : {2, 3}) {
    start(id);
    CHECK(logins(id) == names{"admin:p"});
  }
  system.advance(20s);
  CHECK(logins(1) == names{"admin:p"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a change that a failover could undo is an error") {
  std::function<void()> repair;
  SUBCASE("a replica is silent") {
    replicas.at(2).is_silent = true;
    repair = [&] { replicas.at(2).is_silent = false; };
  }
  SUBCASE("its disk is full") {
    replicas.at(2).is_disk_full = true;
    repair = [&] { replicas.at(2).is_disk_full = false; };
  }
  SUBCASE("it is dead, and still in sync for the controllers") {
    kill(2);
    repair = [&] { start(2); };
  }
  const auto answer = change(1, create, "anna", password);
  CHECK(answer.code == 1);
  CHECK(answer.remark.find("failover") != std::string::npos);
  CHECK(logins(1).contains("anna:p"));
  repair();
  CHECK(change(1, create, "anna", password).code == 0);
  CHECK(replicas.at(1).disk == replicas.at(2).disk);
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: an unconfirmed change spreads by itself") {
  replicas.at(2).is_silent = true;
  REQUIRE(change(1, update, "admin", password).code == 1);
  replicas.at(2).is_silent = false;
  system.advance(6s);
  CHECK(logins(2) == names{"admin:p"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a change that cannot be saved has no effect") {
  replicas.at(1).is_disk_full = true;
  CHECK(change(1, create, "anna", password).code == 1);
  system.advance(20s);
  CHECK(logins(1) == names{"admin:first"});
  CHECK(logins(2) == names{"admin:first"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a broker without users blocks no change") {
  replicas.at(2).has_users = false;
  const auto answer = change(1, create, "anna", password);
  CHECK(answer.code == 0);
  CHECK(answer.remark.empty());
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a replaced first password changes no user") {
  REQUIRE(change(1, update, "admin", password).code == 0);
  is_name_server_down = true;
  start(3);
  REQUIRE(logins(3) == names{"admin:first"});
  CHECK(change(3, create, "extra", password).code == 2);
  is_name_server_down = false;
  CHECK(change(3, create, "extra", password).code == 2); // it was signed before the catch-up
  CHECK(logins(3) == names{"admin:p"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: a deleted first user stays deleted") {
  CHECK(change(1, erase, "admin").code == 16);
  REQUIRE(change(1, create, "root", R"({"password":"p","userType":"Super"})").code == 0);
  REQUIRE(change(1, erase, "admin").code == 0);
  CHECK(change(2, erase, "root").code == 16);
  kill(1);
  start(1);
  CHECK(logins(1) == names{"root:p"});
  CHECK(logins(2) == names{"root:p"});
}

TEST_CASE_FIXTURE(two_replicas, "access_keeper: only super users manage super users") {
  REQUIRE(change(1, create, "ops", password).code == 0);
  const auto as_ops = [&](std::int32_t code, const char* user, const char* body) {
    access_request request{code, {{"username", user}}, body};
    request.caller = {"ops", "10.0.0.1", 7, false};
    return ask(1, request);
  };
  CHECK(as_ops(update, "ops", R"({"userType":"SUPER"})").code == 16);
  CHECK(as_ops(create, "extra", R"({"password":"p","userType":"super"})").code == 16);
  CHECK(as_ops(update, "admin", password).code == 16);
  CHECK(as_ops(erase, "admin", "").code == 16);
  CHECK(as_ops(create, "extra", password).code == 0);
  for (const std::int32_t code : {3'004, 3'005}) {
    const auto body = as_ops(code, "admin", "").body;
    CHECK(body.find("admin") != std::string::npos);
    CHECK(body.find("first") == std::string::npos);
  }
}

} // namespace access_keeper_actor_test

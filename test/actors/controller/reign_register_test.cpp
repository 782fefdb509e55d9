#include <doctest/doctest.h>

#include "actors/controller/reign_register.hpp"

namespace reign_register_test {

using namespace cafmq;

namespace {

const broker_name name{"broker-a"};

begin_reign first() {
  return {0, 0, {{name, 1, 1, "a:1", {1, 2}, 0}, {"disk 1", "disk 2"}, "life", true}};
}

bool apply(reign_register& to, const reign_command& command) {
  return reign_register::was_done(to.apply(write_command(command)));
}

} // namespace

TEST_CASE("reign_register: a reign begins where the one before has ended, and only there") {
  reign_register agreed;
  CHECK(agreed.find(name) == nullptr);
  REQUIRE(apply(agreed, first()));
  CHECK(agreed.find(name)->reign == reign{name, 1, 1, "a:1", {1, 2}, 1});
  CHECK(agreed.find(name)->copy_ids == std::vector<std::string>{"disk 1", "disk 2"});
  CHECK_FALSE(apply(agreed, first())); // said twice
  begin_reign next{1, 1, {{name, 2, 2, "b:1", {2}, 0}, {"disk 2"}, "life", true}};
  auto wrong = next;
  wrong.former_revision = 0;
  CHECK_FALSE(apply(agreed, wrong));
  wrong = next;
  wrong.next.reign.epoch = 1;
  CHECK_FALSE(apply(agreed, wrong));
  wrong = next;
  wrong.next.reign.in_sync = {1}; // without its master
  CHECK_FALSE(apply(agreed, wrong));
  CHECK(apply(agreed, next));
  CHECK(agreed.find(name)->reign.revision == 2);
}

TEST_CASE("reign_register: members in sync change only from what the master knew") {
  reign_register agreed;
  REQUIRE(apply(agreed, first()));
  CHECK_FALSE(apply(agreed, change_in_sync{name, 1, 0, {1}, {"disk 1"}}));
  CHECK_FALSE(apply(agreed, change_in_sync{name, 2, 1, {1}, {"disk 1"}}));
  CHECK_FALSE(apply(agreed, change_in_sync{name, 1, 1, {2}, {"disk 2"}}));
  CHECK_FALSE(apply(agreed, change_in_sync{{"other"}, 1, 1, {1}, {"disk 1"}}));
  CHECK(apply(agreed, change_in_sync{name, 1, 1, {1, 3}, {"disk 1", "disk 3"}}));
  CHECK(agreed.find(name)->reign == reign{name, 1, 1, "a:1", {1, 3}, 2});
  // What counted on member 2 is void now.
  CHECK_FALSE(
    apply(agreed, begin_reign{1, 1, {{name, 2, 2, "b:1", {2}, 0}, {"disk 2"}, "", true}}));
}

TEST_CASE("reign_register: an image is the whole table, and damage is refused") {
  reign_register agreed;
  REQUIRE(apply(agreed, first()));
  reign_register other;
  REQUIRE(other.restore(agreed.image()));
  CHECK(other.all() == agreed.all());
  CHECK_FALSE(other.restore(agreed.image() + "x"));
  CHECK_FALSE(other.restore(agreed.image().substr(1)));
  CHECK(other.all() == agreed.all());
  CHECK(agreed.apply("").empty());
  CHECK(agreed.apply(write_command(first()).substr(0, 30)).empty());
}

TEST_CASE("reign_register: a pin is in the image, and lasts until another replica is the master") {
  reign_register agreed;
  auto next = first();
  SUBCASE("with the election") {
    next.next.is_pinned = true;
    REQUIRE(apply(agreed, next));
  }
  SUBCASE("afterwards") {
    CHECK_FALSE(apply(agreed, pin_master{name, 1}));
    REQUIRE(apply(agreed, next));
    CHECK_FALSE(apply(agreed, pin_master{name, 2}));
    CHECK_FALSE(agreed.find(name)->is_pinned);
    REQUIRE(apply(agreed, pin_master{name, 1}));
  }
  CHECK(agreed.find(name)->reign.revision == 1); // as at controllers that ignore pins
  reign_register restored;
  REQUIRE(restored.restore(agreed.image()));
  CHECK_FALSE(restored.find(name)->is_forced);
  REQUIRE(apply(restored, begin_reign{1, 1, {{name, 2, 1, "a:1", {1}, 0}, {"disk 1"}, "", true}}));
  CHECK(restored.find(name)->is_pinned);
  REQUIRE(apply(restored, begin_reign{2, 2, {{name, 3, 2, "b:1", {2}, 0}, {"disk 2"}, "", true}}));
  CHECK_FALSE(restored.find(name)->is_pinned);
}

TEST_CASE("reign_register: no command or image brings in a table that elections cannot use") {
  reign_register agreed;
  auto huge = first();
  huge.next.reign.epoch = INT64_MAX;
  CHECK_FALSE(apply(agreed, huge));
  REQUIRE(apply(agreed, first()));
  const_cast<registered_reign*>(agreed.find(name))->reign.master = 3; // not in sync
  CHECK_FALSE(reign_register{}.restore(agreed.image()));
}

} // namespace reign_register_test

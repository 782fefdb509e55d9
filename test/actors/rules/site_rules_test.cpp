#include <doctest/doctest.h>

#include "actors/rules/site_rules.hpp"
#include "support/site_replicas.hpp"

namespace site_rules_test {

using namespace cafmq;
using namespace cafmq::site_replicas;
using kind = site_step::kind;

TEST_CASE("site_rules: the epochs of a generation lie above all earlier ones, in 31 bits") {
  CHECK(epoch_floor(0) == 0);
  for (const std::int64_t generation : {1, 2, 4'095}) {
    CHECK(generation_of(epoch_floor(generation)) == generation);
    CHECK(generation_of(epoch_floor(generation) - 1) == generation - 1);
    CHECK(epoch_floor(generation) < (std::int64_t{1} << 31));
  }
}

TEST_CASE("site_rules: a silent learner's lag grows, and one without a copy has none") {
  auto one = learner("west", 1);
  CHECK(lag_ms_of(aged(one, std::chrono::seconds{1})) == one.lag_ms);
  CHECK(lag_ms_of(aged(one, std::chrono::seconds{60})) == one.lag_ms + 60'000);
  one.lag_ms = -1;
  CHECK(lag_ms_of(aged(one, std::chrono::seconds{60})) == -1);
}

TEST_CASE("site_rules: a master that meets a later active site becomes a learner at once") {
  const auto old = master("east", 1);
  CHECK(next_step(old, {{old}, {learner("west", 1)}}, false).what == kind::stay);
  const auto step = next_step(old, {{old}, {master("west", 1, 1)}}, false);
  CHECK(step.what == kind::adopt);
  CHECK(step.role == site_role{1, false});
  const auto promoted = master("west", 1, 1);
  CHECK(next_step(promoted, {{promoted}, {old}}, false).what == kind::stay);
}

TEST_CASE("site_rules: a learner takes over with the whole log, when nobody else can be elected") {
  auto former = learner("east", 1, 1);
  former.role.handover = {former.epoch, former.log_end, {1, 2}};
  auto slave = master("east", 2);
  slave.is_master = false;
  auto self = learner("west", 1);
  CHECK(next_step(self, {{self}, {former, slave}}, true).what == kind::stay);
  slave.role = {1, false};
  CHECK(next_step(self, {{self}, {former, slave}}, true).what == kind::take_over);
  CHECK(next_step(self, {{self}, {former, slave}}, false).what == kind::stay);
  slave.epoch = former.epoch + 1; // it was elected meanwhile
  CHECK(next_step(self, {{self}, {former, slave}}, true).what == kind::stay);
  slave.epoch = former.epoch;
  self.log_end = log_position{999};
  CHECK(next_step(self, {{self}, {former, slave}}, true).what == kind::stay);
}

TEST_CASE("site_rules: the newest log renews a handover that an election has outdated") {
  auto former = learner("east", 1, 1), elected = learner("east", 2, 1),
       last = learner("east", 3, 1);
  former.role.handover = {former.epoch, former.log_end, {1, 2, 3}};
  const auto step_of = [&](const site_replica& self) {
    return next_step(self, {{former, elected, last}, {learner("west", 1)}}, false);
  };
  CHECK(step_of(last).what == kind::stay);
  ++elected.epoch;
  CHECK(step_of(former).what == kind::stay);
  CHECK(step_of(last).what == kind::stay);
  CHECK(step_of(elected).role.handover == site_handover{elected.epoch, elected.log_end});
  last.role = {0, true};
  CHECK(step_of(elected).what == kind::stay);
}

TEST_CASE("site_rules: a master hands over when another broker name has moved") {
  const auto self = master("east", 1);
  auto moved = master("west", 1, 1);
  moved.broker = {"broker-b"};
  const auto step = next_step(self, {{self}, {learner("west", 1), moved}}, false);
  CHECK(step.what == kind::hand_over);
  CHECK(step.role == site_role{1, false});
}

TEST_CASE("site_rules: the site that was chosen last stands, whatever the generations are") {
  auto east = master("east", 1), slave = master("east", 2), west = master("west", 1, 3);
  slave.is_master = false;
  east.role.chosen_at = 200;
  west.role.chosen_at = 100;
  CHECK(is_overruled(west, {{west}, {east}}));
  CHECK(next_step(slave, {{east, slave}, {west}}, false).what == kind::stay);
  east.role = next_step(east, {{east, slave}, {west}}, false).role;
  CHECK(east.role == site_role{.generation = 4, .is_active = true, .chosen_at = 200});
  CHECK(next_step(slave, {{east, slave}, {west}}, false).role == east.role);
  CHECK(next_step(west, {{west}, {east}}, false).role == site_role{4, false});
}

TEST_CASE("site_rules: a learner keeps the time of the choice, so that a slow clock loses none") {
  auto east = master("east", 1), west = learner("west", 1);
  east.role.chosen_at = 200;
  const auto step = next_step(west, {{west}, {east}}, false);
  CHECK(step.what == kind::record);
  west.role = step.role;
  CHECK(next_choice(west, {}, 50) == 201);
}

TEST_CASE("site_rules: no master follows another name to a site that is abandoned or lacks it") {
  auto self = master("east", 1), moved = master("west", 1, 1), follower = learner("west", 1);
  moved.broker = {"broker-b"};
  moved.role.chosen_at = 100;
  SUBCASE("abandoned") { self.role.chosen_at = 200; }
  SUBCASE("stopped") { follower.silent_ms = site_silence_ms; }
  CHECK(next_step(self, {{self}, {follower, moved}}, false).what == kind::stay);
}

TEST_CASE("site_rules: an empty site waits only while the other has the only copy") {
  auto self = master("east", 1);
  self.log_end = {};
  const auto copy = learner("west", 1);
  CHECK(is_wiped(self, {{self}, {copy}}));
  CHECK_FALSE(is_wiped(self, {{self}, {}}));
  CHECK_FALSE(is_wiped(self, {{self, master("east", 2)}, {copy}}));
  self.role.chosen_at = 200;
  CHECK_FALSE(is_wiped(self, {{self}, {copy}}));
}

TEST_CASE("site_rules: an empty site may be wiped until the other reports that broker name") {
  auto self = master("east", 1);
  CHECK_FALSE(may_be_wiped(self, {}));
  self.log_end = {};
  CHECK(may_be_wiped(self, {{self}, {}}));
  CHECK_FALSE(may_be_wiped(self, {{self, master("east", 2)}, {}}));
  auto other = learner("west", 1);
  CHECK_FALSE(may_be_wiped(self, {{self}, {other}}));
  other.broker = {"broker-b"};
  CHECK(may_be_wiped(self, {{self}, {other}}));
}

} // namespace site_rules_test

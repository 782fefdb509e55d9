#include <doctest/doctest.h>

#include "actors/broker/consumer_group/former_owners.hpp"

using namespace std::chrono_literals;

namespace cafmq::former_owners_test::former_owners_test {
namespace {

constexpr former_owners::time_point start{};
const group_member a{{"a"}, 7};
const group_member b{{"b"}, 8};
const group_member c{{"c"}, 9};
const local_queue q0{{"orders"}, {0}};
const local_queue q1{{"orders"}, {1}};
const local_queue q2{{"orders"}, {2}};

using owners = std::map<local_queue, group_member>;

struct fixture {
  former_owners former{{{q0, a.client}, {q1, b.client}, {q2, b.client, true}}, {3s, 60s}, start};
};

TEST_CASE_FIXTURE(fixture, "former_owners: each gets its queues back, and nobody else for 3 s") {
  auto held = former.hold({c}, start);
  CHECK(held.owners == owners{{q0, {}}, {q1, {}}, {q2, {}}});
  held = former.hold({a, c}, start + 1s);
  CHECK(held.owners == owners{{q0, a}, {q1, {}}, {q2, {}}});
  CHECK_FALSE(held.is_passing);
  held = former.hold({a, b, c}, start + 2s); // the last one is back
  CHECK(held.owners == owners{{q0, a}, {q1, b}, {q2, b}});
  CHECK(held.is_passing);
  CHECK(former.hold({a, b, c}, start + 2s).owners.empty()); // from now on all are shared out
  former.end_lock(q2, b.client);
  CHECK(former.waiting().empty());
}

TEST_CASE_FIXTURE(fixture, "O3 former_owners: a locked queue waits 60 s for its owner") {
  CHECK(former.hold({a}, start + 2'999ms).owners.size() == 3);
  auto held = former.hold({a}, start + 3s);
  CHECK(held.owners == owners{{q0, a}, {q2, {}}});
  CHECK(former.waiting() == std::vector<queue_owner>{{q2, b.client, true}});
  CHECK(former.hold({a}, start + 59s).owners == owners{{q2, {}}});
  held = former.hold({a, b}, start + 59s); // it had not finished, perhaps
  CHECK(held.owners == owners{{q2, b}});
  CHECK(held.is_passing);
  CHECK(former.hold({a, b}, start + 59s).owners.empty());
}

TEST_CASE_FIXTURE(fixture, "O3 former_owners: a lock holds until its owner ends it, or for 60 s") {
  former.hold({a, b, c}, start + 4s);
  CHECK(former.is_locked_against(q2, c.client, start + 59s));
  CHECK_FALSE(former.is_locked_against(q2, c.client, start + 60s));
  CHECK_FALSE(former.is_locked_against(q2, b.client, start + 5s));
  CHECK_FALSE(former.is_locked_against(q1, c.client, start + 5s));
  former.end_lock(q2, c.client);
  CHECK(former.waiting() == std::vector<queue_owner>{{q2, b.client, true}});
  former.end_lock(q2, b.client);
  CHECK_FALSE(former.is_locked_against(q2, c.client, start + 5s));
  CHECK(former.waiting().empty());
}

TEST_CASE_FIXTURE(fixture, "O3 former_owners: an owner that was cut off keeps its lock") {
  former = {};
  former.keep_lock(q1, b.client, start + 60s);
  CHECK(former.hold({a}, start + 59s).owners == owners{{q1, {}}});
  CHECK(former.is_locked_against(q1, a.client, start + 59s));
  CHECK_FALSE(former.is_locked_against(q1, b.client, start + 59s));
  CHECK(former.hold({a}, start + 60s).owners.empty());
  former.keep_lock(q1, b.client, start + 120s);
  former.end_lock(q1, b.client);
  CHECK(former.hold({a}, start + 61s).owners.empty());
}

TEST_CASE_FIXTURE(fixture, "former_owners: whoever stays away loses its queues") {
  former.forget({"bills"});
  CHECK(former.hold({a}, start + 60s).owners == owners{{q0, a}});
  CHECK(former.hold({a}, start + 60s).owners.empty());
  former = {{{q0, a.client}}, {3s, 60s}, start};
  former.forget({"orders"});
  CHECK(former.hold({}, start).owners.empty());
}

} // namespace
} // namespace cafmq::former_owners_test::former_owners_test

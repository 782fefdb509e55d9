#include <doctest/doctest.h>

#include "actors/broker/cluster_sync/sync_marks.hpp"

namespace cafmq::sync_marks_test {

using namespace std::chrono_literals;

const sync_marks::time_point start{};
constexpr wall_time_ms hour = 3'600'000;
constexpr wall_time_ms begin = 1'000 * hour;

TEST_CASE("sync marks: a single broker waits only for its name server") {
  sync_marks marks{{begin, {100}}, start};
  CHECK(marks.status(start).is_pending);
  CHECK(marks.status(start).limit_expiry(begin, 72h, 5) == 5);
  CHECK_FALSE(marks.status(start + sync_marks::patience).is_pending);
  marks.set_names({}, {begin + 1, {100}});
  CHECK(marks.status(start).limit_expiry(begin + 72 * hour, 72h, 5) == begin + 72 * hour);
  // Another broker may have joined since.
  CHECK(marks.status(start).limit_expiry(2 * begin, 72h, 5) == begin + 1 + 72 * hour);
  CHECK(marks.problem(2 * begin, 72h, start).starts_with("no name server has listed"));
  SUBCASE("it is listed again") { marks.set_names({}, {2 * begin, {100}}); }
  SUBCASE("it has no name server") { marks.set_alone(); }
  CHECK(marks.status(start).limit_expiry(2 * begin, 72h, 5) == 2 * begin);
  CHECK(marks.problem(2 * begin, 72h, start).empty());
}

TEST_CASE("sync marks: nothing that is newer than the last comparison expires as consumed") {
  sync_marks marks{{begin, {100}}, start};
  marks.set_names({{{"b"}, 0ms}, {{"c"}, 0ms}}, {begin + 1, {110}});
  marks.complete({{"b"}}, {begin + 1, {110}});
  CHECK(marks.status(start).is_pending);
  CHECK(marks.status(start).log_end.value == 100);
  marks.set_names({{{"b"}, 0ms}, {{"c"}, 0ms}}, {begin + 2, {120}});
  marks.complete({{"b"}, {"c"}}, {begin + 2, {120}});
  CHECK_FALSE(marks.status(start).is_pending);

  marks.complete({{"b"}}, {begin + 80 * hour, {900}});
  const auto status = marks.status(start + 80h);
  CHECK(status.log_end.value == 900);      // a stopped broker does not suspend the size limits
  CHECK(status.with_current == begin + 2); // a group may have started there since
  CHECK(status.limit_expiry(begin + 70 * hour, 72h, 0) == begin + 70 * hour);
  CHECK(status.limit_expiry(begin + 80 * hour, 72h, 0) == begin + 2 + 72 * hour);
  CHECK(marks.problem(begin + 70 * hour, 72h, start + 70h).empty());
  CHECK(marks.problem(begin + 80 * hour, 72h, start + 80h).starts_with("broker c does not"));

  marks.set_names({{{"b"}, 0ms}}, {begin + 80 * hour, {900}}); // it was forgotten
  CHECK(marks.status(start + 80h).limit_expiry(begin + 80 * hour, 72h, 0) == begin + 80 * hour);
}

TEST_CASE("sync marks: a broker that was missing before this term counts from then") {
  sync_marks marks{{begin, {100}}, start};
  marks.set_names({{{"b"}, 10h}}, {begin, {100}});
  marks.complete({}, {begin, {100}});
  const auto status = marks.status(start + sync_marks::patience);
  CHECK_FALSE(status.is_pending);
  CHECK(status.with_all < begin - 10 * hour);
  CHECK(status.with_current == begin);
  CHECK_FALSE(marks.problem(begin + hour, 72h, start + 1h).empty());
}

} // namespace cafmq::sync_marks_test

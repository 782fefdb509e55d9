#include <doctest/doctest.h>

#include "actors/controller/raft/raft_codec.hpp"
#include "actors/controller/report_tally.hpp"

namespace report_tally_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

report_member report_of(std::int64_t member) {
  report_member report;
  report.broker = {"a"};
  report.member = member;
  return report;
}

} // namespace

TEST_CASE("report_tally: a follower misses a stopped replica before the leader does") {
  report_tally tally;
  const reign_register agreed;
  const report_tally::time_point start{1h};
  tally.hear(report_of(1), start);
  tally.hear(report_of(2), start);
  tally.hear(report_of(2), start + 500ms);
  CHECK(tally.count(agreed, false, 2s, start + 700ms) == 2);
  CHECK(tally.count(agreed, false, 2s, start + 800ms) == 1);
  CHECK(tally.count(agreed, true, 2s, start + 800ms) == 2);
  CHECK(tally.count(agreed, true, 2s, start + 1s) == 1);
}

} // namespace report_tally_test

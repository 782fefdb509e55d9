#include <doctest/doctest.h>

#include "runtime/admin/reports/group_findings.hpp"
#include "runtime/admin/reports/group_report.hpp"

namespace cafmq::group_findings_test {

TEST_CASE("group_findings: an unknown lag is neither 0 nor healthy, and an estimate is marked") {
  checked_cluster seen;
  auto& group = seen.groups.groups.emplace_back();
  group.group = {"billing"};
  group.members = 1;
  const auto table = [&] { return group_table(seen.groups.groups, 0, seen.groups.details); };
  seen.groups.details[group.group].accuracy = lag_accuracy::unknown;
  CHECK(examine_groups(seen, 0).at(0).how_bad == symptom::weight::trouble);
  CHECK(table().find("lag unknown") != std::string::npos);
  CHECK(table().find('0') == std::string::npos);
  seen.groups.details[group.group].accuracy = lag_accuracy::estimated;
  group.lag = 1'200;
  CHECK(examine_groups(seen, 0).empty());
  CHECK(table().find("~1,200") != std::string::npos);
}

TEST_CASE(
  "group_findings: a pause is a note until messages wait, and its consumers are not blamed") {
  checked_cluster seen;
  auto& group = seen.groups.groups.emplace_back();
  group.group = {"billing"};
  group.members = 1;
  seen.groups.details[group.group].is_paused = true;
  CHECK(examine_groups(seen, 0).at(0).how_bad == symptom::weight::note);
  group.stuck_queues = 1;
  const auto found = examine_groups(seen, 0);
  REQUIRE(found.size() == 1);
  CHECK(found[0].how_bad == symptom::weight::trouble);
  CHECK(found[0].what.ends_with("cafmq group set billing --consuming on"));
}

TEST_CASE("group_findings: an open transaction needs a producer of its group") {
  checked_cluster seen;
  auto& open = seen.transactions.emplace_back().facts;
  open.producer_group = {"shop"};
  open.since = 1'000;
  auto& group = seen.groups.groups.emplace_back();
  group.group = open.producer_group;
  group.members = 1;
  CHECK(examine_groups(seen, 2'000).empty());
  CHECK(examine_groups(seen, 9'000).at(0).what.starts_with("producer group shop has open"));
  group.consumers = false;
  CHECK(examine_groups(seen, 9'000).empty());
}

} // namespace cafmq::group_findings_test

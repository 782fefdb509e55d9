#include <array>
#include <doctest/doctest.h>

#include "actors/controller/handover_rule.hpp"

namespace handover_rule_test {

using namespace cafmq;
using enum replica_fault;
using ids = std::vector<std::int64_t>;
using replicas = std::map<std::int64_t, replica_condition>;

replica_condition with(replica_fault fault, ids reachable) {
  return {.tip = {}, .fault = fault, .replicas_min = 2, .reachable = std::move(reachable)};
}

TEST_CASE("D31 handover_rule: a faulty master gives way to replicas that can form a quorum") {
  for (const auto fault : {slow_disk, disk_refuses, stalled_disk, no_quorum})
    CHECK(better_masters(1, {{1, with(fault, {})}, {2, with(none, {3})}, {3, with(none, {2})}})
          == ids{2, 3});
  // Its only slave could not store.
  CHECK(better_masters(1, {{1, with(disk_refuses, {2})}, {2, with(none, {1})}}).empty());
  CHECK(better_masters(1, {{1, with(slow_disk, {2})}, {2, with(none, {1})}}) == ids{2});
}

TEST_CASE("D31 handover_rule: no chain of handovers returns to a master") {
  // All faults of three disks, and all links between them. A master that reaches no slave that can
  // store lacks its quorum.
  const std::array disks{none, slow_disk, disk_refuses, stalled_disk};
  int handovers = 0;
  for (unsigned faults = 0; faults < 64; ++faults)
    for (unsigned links = 0; links < 8; ++links) {
      const auto led_by = [&](std::int64_t master) {
        replicas all;
        for (std::int64_t id = 0; id < 3; ++id)
          all[id] = with(disks[(faults >> (2 * id)) & 3], {});
        bool has_slave = false;
        for (std::int64_t id = 0; id < 3; ++id)
          for (std::int64_t other = 0; other < 3; ++other)
            if (other != id && ((links >> (3 - id - other)) & 1) != 0) {
              all[id].reachable.push_back(other);
              has_slave |= id == master && severity_of(all[other].fault) < severity_of(no_quorum);
            }
        if (!has_slave && severity_of(all[master].fault) < severity_of(no_quorum))
          all[master].fault = no_quorum;
        return all;
      };
      for (std::int64_t master = 0; master < 3; ++master)
        for (const auto next : better_masters(master, led_by(master))) {
          CAPTURE(faults);
          CAPTURE(links);
          CHECK(severity_of(led_by(next)[next].fault) < severity_of(led_by(master)[master].fault));
          ++handovers;
        }
    }
  CHECK(handovers > 100);
}

TEST_CASE("D31 handover_rule: a master whose slaves are catching up stays") {
  CHECK(
    better_masters(1, {{1, with(no_quorum, {2})}, {2, with(none, {1, 3})}, {3, with(none, {2})}})
      .empty());
}

TEST_CASE("D31 handover_rule: an unreachable replica replaces only a master that stores nothing") {
  const auto better_than = [](replica_fault fault) {
    return better_masters(
      1, {{1, with(fault, {2, 3})}, {2, with(unreachable, {3})}, {3, with(unreachable, {2})}});
  };
  CHECK(better_than(slow_disk).empty());
  CHECK(better_than(disk_refuses) == ids{2, 3});
}

TEST_CASE("D31 handover_rule: a replica that nobody can dial does not stay or become the master") {
  const replicas undialable{
    {1, with(no_quorum, {2, 3})}, {2, with(none, {3})}, {3, with(none, {2})}};
  CHECK(better_masters(1, undialable) == ids{2, 3});
  const replicas full{{1, with(none, {2, 3})}, {2, with(disk_refuses, {3})}, {3, with(none, {2})}};
  CHECK(better_masters(2, full) == ids{3});
}

} // namespace handover_rule_test

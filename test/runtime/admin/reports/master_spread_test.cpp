#include <doctest/doctest.h>

#include "runtime/admin/reports/master_spread.hpp"

namespace master_spread_test {

using namespace cafmq;

TEST_CASE("master_spread: masters on one machine are a note while a switchover would help") {
  cluster_report cluster;
  for (const std::string name : {"a", "b"}) {
    broker_replicas broker{{{name}, 1, 1, "", {1, 2}}, {}};
    for (const std::int64_t id : {1, 2}) {
      const auto address = "mq" + std::to_string(id) + (name == "a" ? ":1" : ":2");
      broker.replicas.push_back({id, address, true});
      broker_status status;
      status.replication.member = id;
      cluster.brokers.push_back({{{}, {name}, id, address}, status});
    }
    cluster.replicas.push_back(broker);
  }
  const auto found = examine_master_spread(cluster).value_or(symptom{});
  CHECK(found.how_bad == symptom::weight::note);
  CHECK(found.what.ends_with("2 on mq1, 0 on mq2"));
  CHECK(found.way_out.ends_with("cafmq cluster promote a 2"));

  SUBCASE("spread") { cluster.replicas[0].reign.master = 2; }
  SUBCASE("faulty") { cluster.replicas[0].replicas[1].fault = replica_fault::slow_disk; }
  SUBCASE("drained") { cluster.settings["mq1:1"].lines = {"broker.drainTo=b"}; }
  SUBCASE("other machine") { cluster.settings["mq1:1"].lines = {"broker.machineName=mq3"}; }
  CHECK_FALSE(examine_master_spread(cluster).has_value());
}

} // namespace master_spread_test
